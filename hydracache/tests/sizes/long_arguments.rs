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

#[cached]
fn last_byte(upload: &[u8]) -> u8 {
    upload[upload.len() - 1]
}

#[test]
fn the_longest_key_is_complete_and_longer_ones_stay_apart() {
    runtime(HydraCache::local()).sync_scope(|| {
        // Each of these bytes takes 7 in the key, which may have a little over 16 MiB.
        let upload = |length: usize, last| [vec![200; length], vec![last]].concat();
        let longest = upload(2_400_000, 1);
        let key = last_byte::key(&longest);
        assert!(key.as_str().ends_with(&format!(":{}%+1%,%-", "%+200%,".repeat(2_400_000))));
        last_byte(&longest);
        assert_eq!(last_byte::stats().bypassed, 0);

        let [one, other] = [1, 2].map(|last| upload(2_500_000, last));
        assert_eq!([last_byte(&one), last_byte(&other)], [1, 2]);
        assert_eq!(last_byte::stats().bypassed, 2);
        // `assert_ne` would print the keys.
        let are_apart = last_byte::key(&one) != last_byte::key(&other);
        assert!(are_apart);
        let error = last_byte::invalidate(&one).local().unwrap_err().to_string();
        assert!(error.contains("the key has over 16842752 bytes"), "{error}");
    });
}
