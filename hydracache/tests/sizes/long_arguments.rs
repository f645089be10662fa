//! Calls that the thread-local cache finds by the fingerprints of their arguments.

use hydracache::{HydraCache, cached};

use super::{cache, runtime};

#[cached(tags = ["copies"])]
fn copy(text: &str, bytes: &[u8], numbers: &[i32]) -> (String, Vec<u8>, Vec<i32>) {
    (text.into(), bytes.into(), numbers.into())
}

fn read_often(text: &str, bytes: &[u8], numbers: &[i32]) {
    for _ in 0..4 {
        assert_eq!(copy(text, bytes, numbers), (text.into(), bytes.into(), numbers.into()));
    }
}

#[test]
fn each_long_argument_tells_calls_apart() {
    runtime(HydraCache::local()).sync_scope(|| {
        for choice in 0..8_usize {
            let length = |argument: usize| 1_000 + (choice >> argument & 1);
            read_often(&"\0".repeat(length(0)), &vec![0; length(1)], &vec![0; length(2)]);
        }
        assert_eq!(copy::stats().loads, 8);
    });
}

#[test]
fn each_kind_of_invalidation_ends_the_hits() {
    let (text, bytes, numbers) = (&"a".repeat(1_000), &[7; 100], &[-7; 100]);
    let invalidations: [&dyn Fn(); 6] = [
        &|| copy::invalidate(text, bytes, numbers).fire(),
        &|| copy::expire(text, bytes, numbers).fire(),
        &|| copy::clear().fire(),
        &|| cache().invalidate_tag("copies").fire(),
        &|| cache().invalidate_prefix(copy::key(text, bytes, numbers)).fire(),
        &|| cache().flush().fire(),
    ];
    for invalidate in invalidations {
        runtime(HydraCache::local()).sync_scope(|| {
            read_often(text, bytes, numbers);
            invalidate();
            read_often(text, bytes, numbers);
            assert_eq!(copy::stats().loads, 2);
        });
    }
}
