//! Long keys, long tags, many tags and tags with escapes, in one process and between two.

#[cfg(feature = "sharing")]
use hydracache_runtime::testing::InMemoryTier;
use hydracache_runtime::{
    CacheEventKind, CacheInvalidation, CacheKeyBuilder, CacheOptions, CommitList, HydraCache, MAX_TAG_BYTES,
    MAX_TAGS, Tag,
};

#[cfg(feature = "sharing")]
use crate::bus_support::{framed, two};
use crate::support::{only, plain, soon};

fn key(end: &str) -> String {
    format!("docs:{}:{end}", "é".repeat(2_000))
}

/// Pairs of a tag of an entry and a string that must invalidate it.
fn case_variants() -> Vec<(String, String)> {
    let urls = ["https://a.example/?q=b%3Ac%25".to_owned(), ":".repeat(100), ":".repeat(MAX_TAG_BYTES - 5)];
    let both = urls.map(|url| (Tag::entity("page", &url).to_string(), format!("page:{url}")));
    both.into_iter().flat_map(|(one, other)| [(one.clone(), other.clone()), (other, one)]).collect()
}

#[tokio::test]
async fn keys_that_differ_after_their_head_have_their_own_entries() {
    let cache = HydraCache::local().build();
    cache.put(key("a"), 1_u8, plain()).await.unwrap();
    cache.put(key("b"), 2_u8, plain()).await.unwrap();
    assert!(cache.remove(key("a")).await.unwrap());
    assert_eq!((cache.peek::<u8>(key("a")).unwrap(), cache.peek(key("b")).unwrap()), (None, Some(2_u8)));
}

#[tokio::test]
async fn a_stored_form_invalidates_its_key_but_cannot_read_or_write_it() {
    let cache = HydraCache::local().build();
    let mut events = cache.subscribe_key(key("a"));
    cache.put(key("a"), 1_u8, plain()).await.unwrap();
    let stored = only(&mut events).key().unwrap().to_owned();
    assert_eq!(cache.peek::<u8>(&stored).unwrap(), None);
    cache.put(&stored, 2_u8, plain()).await.unwrap();
    assert_eq!((cache.peek(key("a")).unwrap(), cache.peek(&stored).unwrap()), (Some(1_u8), Some(2_u8)));
    assert!(cache.remove(&stored).await.unwrap());
    assert!(!cache.contains_key(key("a")).await && !cache.contains_key(&stored).await);
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn invalidations_of_long_keys_pass_a_bus() {
    let (a, mut b) = two(&framed(4_096));
    let (long, name) = (key("a"), "n".repeat(2_000));
    let in_namespace = format!("{name}:1");
    for (what, held) in [
        (CacheInvalidation::Key(long.clone()), &long),
        (CacheInvalidation::Prefix(key("")), &long),
        (CacheInvalidation::Prefix("docs".into()), &long),
        (CacheInvalidation::Namespace(name.clone()), &in_namespace),
    ] {
        b.hold(&[held, "kept"]);
        let list = CommitList::new();
        list.add(&a.cache, what);
        list.commit().await.unwrap();
        b.caught_up_with(&a).await;
        assert_eq!(b.held(&[held, "kept"]), ["kept"]);
    }
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn escapes_make_no_difference_to_the_invalidation_of_a_tag() {
    let (a, mut b) = two(&framed(4_096));
    for (tag, text) in case_variants() {
        for cache in [&a.cache, &b.cache] {
            cache.put("k", 1_u8, plain().tag(&tag)).await.unwrap();
        }
        a.cache.invalidate_tag(&text).await.unwrap();
        b.remote_of(CacheEventKind::TagInvalidated).await;
        assert!(!a.cache.contains_key("k").await && !b.cache.contains_key("k").await, "{tag}");
    }
}

/// Whether a new process finds a value in the tier, before and after another one has invalidated.
#[cfg(feature = "sharing")]
async fn in_tier(key: &str, options: CacheOptions, what: CacheInvalidation) -> [bool; 2] {
    let tier = InMemoryTier::new();
    let process = || HydraCache::local().tier(tier.clone()).build();
    let writer = process();
    writer.put(key, 1_u8, options).await.unwrap();
    soon(async {
        while writer.tier_status().unwrap().stores == 0 {
            tokio::task::yield_now().await;
        }
    })
    .await;
    let before = process().get::<u8>(key).await.unwrap();
    let (list, other) = (CommitList::new(), process());
    list.add(&other, what);
    list.commit().await.unwrap();
    [before.is_some(), process().get::<u8>(key).await.unwrap().is_some()]
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn the_second_tier_shares_and_invalidates_them() {
    let segment = "s".repeat(1_000);
    let many = plain().tags((0..MAX_TAGS).map(|row| Tag::entity("row", format!("{row}:"))));
    let mut cases = vec![
        (key("a"), plain(), CacheInvalidation::Key(key("a"))),
        (key("a"), plain(), CacheInvalidation::Prefix(key(""))),
        (format!("{segment}:{segment}"), plain(), CacheInvalidation::Prefix(segment)),
        ("k".into(), many, CacheInvalidation::Tag("row:999:".into())),
    ];
    let of_tag = |(tag, text)| ("k".to_owned(), plain().tag(tag), CacheInvalidation::Tag(text));
    cases.extend(case_variants().into_iter().map(of_tag));
    for (at, (key, options, what)) in cases.into_iter().enumerate() {
        assert_eq!(in_tier(&key, options, what).await, [true, false], "case {at}");
    }
}

#[tokio::test]
async fn a_limit_counts_bytes_before_escaping() {
    let cache = HydraCache::local().build();
    let key = CacheKeyBuilder::new().segment(vec![200_u8; hydracache_runtime::MAX_KEY_BYTES]).build();
    cache.put(&key, 1_u8, plain()).await.unwrap();
    assert!(cache.contains_key(&key).await);
}

#[cfg(feature = "chrono")]
mod zones {
    use super::*;

    /// One instant in UTC and two other zones, between strings of this length.
    fn keys(length: usize) -> [String; 3] {
        [0, 9, -4].map(|hours| {
            let zone = chrono::FixedOffset::east_opt(hours * 3_600).unwrap();
            let at = chrono::DateTime::UNIX_EPOCH.with_timezone(&zone);
            let text = "x".repeat(length);
            CacheKeyBuilder::new().segment(&text).segment(at).segment(&text).build_string()
        })
    }

    #[tokio::test]
    async fn zones_have_their_own_entries_and_are_invalidated_together() {
        let (mut a, mut b) = two(&framed(4_096));
        for keys in [1, 496, 2_000].map(keys) {
            for removed in &keys {
                for cache in [&a.cache, &b.cache] {
                    for (key, value) in keys.iter().zip(0_u8..) {
                        assert_eq!(
                            cache.get_or_insert_with(key, plain(), || async move { value }).await.unwrap(),
                            value
                        );
                    }
                }
                let all = keys.each_ref().map(String::as_str);
                assert_eq!(a.held(&all).len(), 3);
                assert!(a.cache.remove(removed).await.unwrap());
                b.caught_up_with(&a).await;
                assert_eq!((a.held(&all).len(), b.held(&all).len()), (0, 0));
            }
        }
        a.hold(&[&keys(1)[1]]);
        assert_eq!(a.cache.invalidate_prefix(&keys(1)[2]).await.unwrap(), 1);
    }

    #[tokio::test]
    async fn the_second_tier_invalidates_all_zones() {
        for [utc, east, west] in [1, 2_000].map(keys) {
            for (stored, removed) in [(&utc, &east), (&east, &utc), (&east, &west)] {
                assert_eq!(
                    in_tier(stored, plain(), CacheInvalidation::Key(removed.clone())).await,
                    [true, false]
                );
            }
        }
    }

    #[tokio::test]
    async fn a_fill_sees_a_write_from_before_the_first_zone() {
        let (cache, [utc, east, _]) = (HydraCache::local().build(), keys(1));
        let token = cache.fill_token(&east).unwrap();
        cache.remove(&utc).await.unwrap();
        assert!(!cache.fill(&token, 1_u8, plain()).unwrap());
    }
}
