//! Bytes that would overflow the stack or keep a thread busy are refused. Values of any usual size are
//! decoded.

use std::collections::BTreeMap;
use std::time::Instant;

use bytes::Bytes;
use hydracache_runtime::{CacheCodec, CacheValue, ErrorKind, HydraCache, PostcardCodec};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use crate::support::{plain, ready, seconds};

/// The length of the header before the payload, whose last eight bytes are the checksum.
const HEADER: usize = 20;

/// The encoded form of `like`, with another payload and a valid checksum, as an attacker could send it.
fn forged<T: CacheValue>(like: T, payload: &[u8]) -> Bytes {
    let cache = HydraCache::local().build();
    cache.put("k", like, plain()).local().unwrap();
    let genuine = ready(cache.get_encoded("k")).unwrap().unwrap();
    let mut bytes = [&genuine[..HEADER], payload].concat();
    let checksum = xxh3_64(&bytes[..HEADER - 8]) ^ xxh3_64(payload).rotate_left(1);
    bytes[HEADER - 8..HEADER].copy_from_slice(&checksum.to_le_bytes());
    bytes.into()
}

/// Checks that a read of the payload as a `T` is a miss, counted as a decode failure.
#[track_caller]
fn assert_refused<T: CacheValue + std::fmt::Debug>(like: T, payload: &[u8], reason: &str) {
    let error = decode::<T>(payload).unwrap_err();
    assert!(error.contains(reason), "`{error}` must contain `{reason}`");
    let cache = HydraCache::local().build();
    cache.put_encoded("k", forged(like, payload), plain()).local().unwrap();
    assert!(ready(cache.get::<T>("k")).unwrap().is_none());
    assert_eq!(cache.stats().decode_failures, 1);
}

fn decode<T: DeserializeOwned>(payload: &[u8]) -> Result<T, String> {
    let mut value = None;
    let mut read = |bytes: &mut dyn erased_serde::Deserializer<'_>| {
        value = Some(erased_serde::deserialize::<T>(bytes)?);
        Ok(())
    };
    PostcardCodec.decode(payload, &mut read).map_err(|error| error.to_string())?;
    Ok(value.expect("the codec has read it"))
}

#[track_caller]
fn assert_decoded<T: Serialize + DeserializeOwned + PartialEq + std::fmt::Debug>(value: &T) {
    let mut bytes = Vec::new();
    PostcardCodec.encode(value, &mut bytes).unwrap();
    assert_eq!(decode::<T>(&bytes).as_ref(), Ok(value));
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
enum Term {
    Zero,
    Next(Box<Term>),
    Sum { terms: Vec<Term> },
    Maybe(Option<Box<Term>>),
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Chain(Option<Box<Chain>>);

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Tree {
    children: BTreeMap<u8, Tree>,
}

#[test]
fn deeply_nested_bytes_are_refused() {
    let nested = "nested more than 256 levels";
    let deep = vec![1; 200_000];
    assert_refused(Term::Zero, &deep, nested);
    assert_refused(Term::Zero, &[2, 1].repeat(100_000), nested);
    assert_refused(Term::Zero, &[3, 1].repeat(100_000), nested);
    assert_refused(Chain(None), &deep, nested);
    assert_refused(Tree { children: BTreeMap::new() }, &deep, nested);
}

/// Threads of tokio and of the standard library have a stack of 2 MiB.
#[test]
fn the_deepest_allowed_value_needs_little_stack() {
    let deepest = [&[1_u8; 255][..], &[0]].concat();
    let half = std::thread::Builder::new().stack_size(1 << 20);
    assert!(half.spawn(move || decode::<Term>(&deepest).is_ok()).unwrap().join().unwrap());
    assert!(decode::<Term>(&[&[1_u8; 256][..], &[0]].concat()).is_err());
}

/// A length of 2^63 in nine bytes.
const ENDLESS: [u8; 10] = [0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x01];

#[test]
fn endless_lists_of_nothing_are_refused_soon() {
    let began = Instant::now();
    let elements = "more than 1048576 list elements without content";
    assert_refused(vec![()], &ENDLESS, elements);
    let lists = [&[100][..], &[0xff, 0xff, 0x7f].repeat(100)].concat();
    assert!(decode::<Vec<Vec<()>>>(&lists).unwrap_err().contains(elements));
    assert!(began.elapsed() < seconds(30));
    let cache = HydraCache::local().build();
    let refused = cache.put_encoded("k", &ENDLESS[..], plain()).local();
    assert_eq!(refused.unwrap_err().kind(), ErrorKind::Decode, "without a header it is not even stored");
}

#[test]
fn usual_values_of_any_size_are_decoded() {
    assert_decoded(&vec![(); 100_000]);
    // More elements than may be empty, each with a byte of its own.
    assert_decoded(&vec![(7_u8, ()); 1_200_000]);
    assert_decoded(&(0..10_000_u32).map(|n| (n, Some(n))).collect::<BTreeMap<_, _>>());
    let wide =
        Term::Sum { terms: vec![Term::Maybe(Some(Box::new(Term::Next(Box::new(Term::Zero))))); 50_000] };
    assert_decoded(&wide);
}
