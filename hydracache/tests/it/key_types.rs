//! The types of the standard library in keys.

use std::cmp::{Ordering, Reverse};
use std::collections::{BTreeMap, BTreeSet, BinaryHeap, HashMap, HashSet, VecDeque};
use std::ffi::CString;
use std::net::{Ipv6Addr, SocketAddr, SocketAddrV6};
use std::num::Wrapping;
use std::ops::Bound;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use hydracache::key::CacheKeyBuilder;
use hydracache::{IgnoreCase, KeySegment, Tag, cached, invalidates};

use crate::support::isolated_sync;

pub(crate) fn key(value: impl KeySegment) -> String {
    CacheKeyBuilder::new().segment(value).build_string()
}

#[cached(skip(place))]
fn first_place<T: KeySegment>(value: T, place: usize) -> usize {
    let _ = value;
    place
}

/// Asks often, so that thread-local caches answer too.
fn assert_own_entries<T: KeySegment>(values: &[T]) {
    isolated_sync(|| {
        for (place, value) in values.iter().enumerate().cycle().take(20 * values.len()) {
            assert_eq!(first_place(value, place), place, "{}", key(value));
        }
        assert_eq!(first_place::stats().loads, values.len() as u64);
    });
}

/// Each value has its own entry, also inside other types.
pub(crate) fn assert_told_apart<T: KeySegment>(values: &[T]) {
    assert_own_entries(values);
    let options: Vec<_> = values.iter().map(Some).chain([None]).collect();
    assert_own_entries(&options);
    let pairs: Vec<_> =
        options.iter().flat_map(|one| options.iter().map(move |other| (one, other))).collect();
    assert_eq!(pairs.iter().map(key).collect::<HashSet<_>>().len(), pairs.len());
}

#[test]
fn floats_are_told_apart_by_their_bits() {
    let other_nan = f64::from_bits(f64::NAN.to_bits() + 1);
    assert_told_apart(&[0.0, -0.0, 0.3, 0.1 + 0.2, 5e-324, f64::INFINITY, f64::NAN, -f64::NAN, other_nan]);
    assert_told_apart(&[0.0, -0.0, 0.1, f32::MAX, f32::NEG_INFINITY, f32::NAN, -f32::NAN]);
    assert_own_entries(&(1..=500).map(|cents| f64::from(cents) / 100.0).collect::<Vec<_>>());
}

#[test]
fn the_texts_are_readable() {
    assert_eq!([key(19.99), key(0.1_f32), key(-0.0), key(2.0)], ["19.99", "0.1", "-0", "2"]);
    assert_eq!(key(f32::from_bits(0x7fc0_0001)), "NaN.7fc00001");
    assert_eq!([key(Path::new("C:/a b")), key(c"a\xff%")], ["C%3A/a b", "a%FF%25"]);
    assert_eq!([key(Duration::from_secs(60)), key(Duration::from_millis(5))], ["60s", "0.005000000s"]);
    assert_eq!(key(SystemTime::UNIX_EPOCH - Duration::from_secs(1)), "-1s");
    assert_eq!(key(SocketAddr::from(([10, 0, 0, 1], 80))), "10.0.0.1%3A80");
    assert_eq!(key(HashSet::from([10, 9, 1])), key([1, 9, 10]));
    assert_eq!(key(HashMap::from([("b", 1), ("a", 2)])), key([("a", 2), ("b", 1)]));
    assert_eq!([key(Reverse(Wrapping(1))), key(1..5), key(1..=5)], ["1", "1%,5", "1%,Included%,5"]);
}

#[test]
fn paths_are_told_apart_by_their_bytes() {
    assert_told_apart(&["", "a", "a/", "a/b", "a//b", "a:b", "%-", "%FF"].map(PathBuf::from));
    let bytes: [&[u8]; 7] = [b"", b"\xff", b"\xfe", b"%FF", b"\xc3", b"\xc3\xa9", "\u{fffd}".as_bytes()];
    assert_told_apart(&bytes.map(|bytes| CString::new(bytes).unwrap()));
    #[cfg(unix)]
    assert_told_apart(&bytes.map(<std::ffi::OsStr as std::os::unix::ffi::OsStrExt>::from_bytes));
}

#[test]
fn times_and_addresses_are_told_apart() {
    let spans = [(1, 0), (0, 100), (0, 1_000), (1, 100), (10, 0)].map(|(s, ns)| Duration::new(s, ns));
    assert_told_apart(&spans);
    let epoch = SystemTime::UNIX_EPOCH;
    let times: Vec<_> = spans.iter().flat_map(|span| [epoch + *span, epoch - *span]).chain([epoch]).collect();
    assert_told_apart(&times);
    let v6 = |port, flow, scope| SocketAddr::V6(SocketAddrV6::new(Ipv6Addr::LOCALHOST, port, flow, scope));
    let v4 = |last, port| SocketAddr::from(([0, 0, 0, last], port));
    assert_told_apart(&[v6(1, 0, 0), v6(1, 1, 0), v6(1, 0, 1), v6(11, 0, 0), v4(1, 0), v4(0, 1)]);
}

#[test]
fn ranges_and_enums_are_told_apart() {
    let mut used_up = 1..=1;
    used_up.next();
    assert_told_apart(&[1..=1, used_up, 1..=11, 11..=11]);
    assert_told_apart(&[Bound::Included(""), Bound::Excluded(""), Bound::Unbounded]);
    assert_told_apart(&[Ok(1), Err(1)]);
    assert_told_apart(&[Ordering::Less, Ordering::Equal, Ordering::Greater]);
}

#[test]
fn collections_are_told_apart_by_their_members() {
    let lists: [&[&str]; 6] = [&[], &[""], &["a"], &["a", "b"], &["ab"], &["a%,%+b"]];
    assert_told_apart(&lists.map(|list| list.iter().collect::<HashSet<_>>()));
    assert_told_apart(&[[1, 2], [2, 1]].map(VecDeque::from));
    assert_told_apart(&[vec![1], vec![1, 1]].map(BinaryHeap::from));
    assert_told_apart(&[[(1, 2), (3, 4)], [(1, 4), (3, 2)], [(2, 1), (4, 3)]].map(HashMap::from));
    let nested = [vec![vec![1, 2]], vec![vec![1], vec![2]], vec![vec![], vec![1, 2]]];
    assert_told_apart(&nested.map(|sets| sets.into_iter().map(BTreeSet::from_iter).collect::<HashSet<_>>()));
}

#[cached(tags = [Tag::entity("of", ids)])]
fn count(ids: &HashSet<u64>, query: &HashMap<u64, bool>) -> usize {
    ids.len() + query.len()
}

#[invalidates(tags = [Tag::entity("of", ids)])]
fn change(ids: &BTreeSet<u64>) {}

#[test]
fn the_order_of_sets_and_maps_does_not_count() {
    for size in [2, 20] {
        // Each collection has its own seed.
        let (ids, query) = (|| (0..size).collect(), || (0..size).map(|id| (id, true)).collect());
        isolated_sync(|| {
            for _ in 0..30 {
                count(&ids(), &query());
            }
            assert_eq!(count::stats().loads, 1);
            change(&(0..size).collect());
            assert_eq!(count::peek(&ids(), &query()), None);
        });
        assert_eq!(key(query()), key(BTreeMap::from_iter(query())));
    }
}

#[test]
fn the_case_variants_of_a_set_have_one_tag() {
    let tag = |names: [&str; 2]| Tag::entity("of", HashSet::from(names.map(IgnoreCase)));
    assert_eq!(tag(["Émile", "frank"]), tag(["emile", "Frank"]));
}

/// As the compiler advises for a type without `KeySegment` and `Serialize`.
#[hydracache::test]
async fn the_data_of_a_foreign_type_keeps_its_values_apart() {
    struct Font(Vec<u8>);
    impl Font {
        fn bytes(&self) -> &[u8] {
            &self.0
        }
    }
    #[hydracache::cached(key = (glyph, font.bytes()))]
    fn width(font: &Font, glyph: usize) -> u8 {
        font.0[glyph]
    }
    assert_eq!(
        [5, 9, 5].map(|last| width(&Font([vec![0; 100_000], vec![last]].concat()), 100_000)),
        [5, 9, 5]
    );
    assert_eq!(width::stats().loads, 2);
}
