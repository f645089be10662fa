//! Large values in Redis and on the disk. By hand, bytes and text are stored as they are, and other values
//! with postcard.

#![allow(unused_variables, reason = "the ids are only keys")]

use std::fmt::Write as _;
use std::fs;
use std::sync::OnceLock;

use hydracache::tier::{RedisTier, Tier};
use hydracache::{DiskTier, HydraCache, Runtime, cached};
use redis::cmd;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::case::{Case, Side, block_on};
use crate::redis_server::{Connection, Server, TIMEOUT};
use crate::rows::{Row, row};

pub(crate) const BYTES: &str = "a miss that stores a `Vec<u8>` of n bytes in Redis";
pub(crate) const UPLOAD: &str = "the same with the bytes inside a struct";
pub(crate) const TEXT: &str = "a disk hit of n bytes of text";

const SIZES: [u64; 2] = [1_000, 1_000_000];

pub(crate) const CASES: &[Case] = &[
    Case::new(BYTES, SIZES, "`GET`, `SET`", |size| {
        redis_misses(&IMAGE, image(size), cached_image, Vec::clone)
    }),
    Case::new(UPLOAD, SIZES, "`GET`, `SET`", |size| {
        redis_misses(&FILE, upload(size), cached_upload, encoded)
    }),
    Case::new("the same with n floats", [250, 250_000], "`GET`, `SET`", |size| {
        redis_misses(&SAMPLES, (0..size).map(|_| fastrand::f32()).collect(), cached_samples, encoded)
    }),
    Case::new("the same with n rows", [10, 10_000], "`GET`, `SET`", |size| {
        redis_misses(&ROWS, (0..size).map(row).collect(), cached_rows, encoded)
    }),
    Case::new(TEXT, SIZES, "`fs::read`", |size| {
        let read = |bytes| String::from_utf8(bytes).expect("it is text");
        disk_hits(&PAGE, text(size), cached_text, |text| text.clone().into_bytes(), read)
    }),
    Case::new("a disk hit of n bytes inside a struct", SIZES, "`fs::read`", |size| {
        disk_hits(&FILE, upload(size), cached_upload, encoded, decoded)
    }),
    Case::new("a disk hit of n rows", [10, 10_000], "`fs::read`", |size| {
        disk_hits(&ROWS, (0..size).map(row).collect(), cached_rows, encoded, decoded)
    }),
];

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Upload {
    name: String,
    content: Vec<u8>,
}

static IMAGE: OnceLock<Vec<u8>> = OnceLock::new();
static FILE: OnceLock<Upload> = OnceLock::new();
static SAMPLES: OnceLock<Vec<f32>> = OnceLock::new();
static ROWS: OnceLock<Vec<Row>> = OnceLock::new();
static PAGE: OnceLock<String> = OnceLock::new();

fn image(size: u64) -> Vec<u8> {
    (0..size).map(|_| fastrand::u8(..)).collect()
}

fn upload(size: u64) -> Upload {
    Upload { name: "photo.jpg".to_owned(), content: image(size) }
}

fn text(size: u64) -> String {
    let mut text = String::new();
    while (text.len() as u64) < size {
        write!(text, "<li>item {}</li>", fastrand::u32(..100_000)).expect("a string takes any text");
    }
    text
}

/// The body of each function.
fn copy<V: Clone>(value: &OnceLock<V>) -> V {
    value.get().expect("its case has set it").clone()
}

#[cached(ttl = "1h", tier_only)]
async fn cached_image(id: u64) -> Vec<u8> {
    copy(&IMAGE)
}

#[cached(ttl = "1h", tier_only)]
async fn cached_upload(id: u64) -> Upload {
    copy(&FILE)
}

#[cached(ttl = "1h", tier_only)]
async fn cached_samples(id: u64) -> Vec<f32> {
    copy(&SAMPLES)
}

#[cached(ttl = "1h", tier_only)]
async fn cached_rows(id: u64) -> Vec<Row> {
    copy(&ROWS)
}

#[cached(ttl = "1h", tier_only)]
async fn cached_text(id: u64) -> String {
    copy(&PAGE)
}

fn encoded<V: Serialize>(value: &V) -> Vec<u8> {
    postcard::to_vec(value).expect("the value can be encoded")
}

fn decoded<V: DeserializeOwned>(bytes: Vec<u8>) -> V {
    postcard::from_bytes(&bytes).expect("the file has this type")
}

fn install(tier: impl Tier) {
    let runtime = Runtime::builder().cache(HydraCache::local().tier_timeout(TIMEOUT).tier(tier));
    runtime.install().expect("each case runs in a process of its own");
}

/// Our time includes the wait until the value is stored.
fn redis_misses<V: Clone>(
    source: &'static OnceLock<V>,
    value: V,
    call: impl AsyncFn(u64) -> V + 'static,
    encode: fn(&V) -> Vec<u8>,
) -> [Side; 2] {
    source.get_or_init(|| value);
    let server = Server::start().expect("these cases need `redis-server` or `valkey-server`");
    let redis = block_on(Connection::open(&server.url));
    block_on(redis.send::<()>(cmd("CONFIG").arg(&["SET", "maxmemory-policy", "allkeys-lru"])));
    block_on(redis.send::<()>(cmd("CONFIG").arg(&["SET", "maxmemory", "256mb"])));
    install(RedisTier::connect(server.url.clone()));
    let ours = Side::new(3, async move |id| {
        let value = call(id).await;
        hydracache::drain(TIMEOUT).await.expect("the server runs");
        value
    });
    let peer = Side::new(3, async move |id| {
        let _runs_as_long_as_this_side = &server;
        let key = format!("by hand:{id}");
        let stored: Option<Vec<u8>> = redis.send(cmd("GET").arg(&key)).await;
        assert!(stored.is_none());
        let value = copy(source);
        redis.send::<()>(cmd("SETEX").arg(&key).arg(3600).arg(encode(&value))).await;
        value
    });
    [ours, peer]
}

fn disk_hits<V: 'static>(
    source: &OnceLock<V>,
    value: V,
    call: impl AsyncFn(u64) -> V + 'static,
    encode: fn(&V) -> Vec<u8>,
    decode: fn(Vec<u8>) -> V,
) -> [Side; 2] {
    let folder = tempfile::tempdir().expect("there is room for a directory");
    let file = folder.path().join("by hand");
    fs::write(&file, encode(source.get_or_init(|| value))).expect("the directory is new");
    install(DiskTier::open(folder.path().join("tier")));
    let ours = Side::new(3, async move |_| call(0).await);
    let loads = Runtime::current().default_cache().stats().loads;
    assert_eq!(loads, 1, "the tier has the value");
    let peer = Side::new(3, async move |_| {
        let _exists_as_long_as_this_side = &folder;
        decode(fs::read(&file).expect("it was written"))
    });
    [ours, peer]
}
