//! A list in the placeholder of a tag. The compiler refuses it, except for bytes and behind a type parameter.

use std::collections::{BTreeSet, HashMap};
use std::sync::atomic::{AtomicU32, Ordering::SeqCst};

#[cfg(feature = "sharing")]
use hydracache::testing::InMemoryTier;
use hydracache::{HydraCache, HydraCacheEntity, KeySegment, Runtime, Tag, cached, invalidates};

use crate::support::{isolated_sync, runtime_over};
#[cfg(feature = "sharing")]
use crate::unshared_values::TIMEOUT;

#[cached(skip(source), tags = ["member:{id}"])]
fn version<I: KeySegment>(source: &AtomicU32, id: I) -> u32 {
    source.load(SeqCst)
}

#[cached(skip(source))]
fn page(source: &AtomicU32) -> u32 {
    version(source, vec![1, 2])
}

#[cached(skip(source), tags = ["member:{id}:{result}"])]
async fn with_result<I: KeySegment>(source: &AtomicU32, id: I) -> u32 {
    source.load(SeqCst)
}

#[invalidates(tags = ["member:{id}"])]
fn block(source: &AtomicU32, id: impl KeySegment) {
    source.fetch_add(1, SeqCst);
}

#[test]
fn a_read_with_a_list_behind_a_type_parameter_is_not_cached_nor_is_its_caller() {
    isolated_sync(|| {
        let source = AtomicU32::new(0);
        for expected in 0..3 {
            let lists = [
                version(&source, vec![1, 2]),
                version(&source, Some(&[1, 2][..])),
                version(&source, BTreeSet::from([1_u8])),
                page(&source),
            ];
            assert_eq!(lists, [expected; 4]);
            assert_eq!([version(&source, 1), version(&source, b"bytes")], [0; 2], "one id is cached");
            source.fetch_add(1, SeqCst);
        }
    });
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn no_second_tier_gets_such_a_value() {
    #[cached(skip(source))]
    async fn outer(source: &AtomicU32) -> u32 {
        with_result(source, [1, 2]).await
    }
    let (tier, source) = (InMemoryTier::new(), AtomicU32::new(0));
    for expected in 0..3 {
        let cache = HydraCache::local().tier(tier.clone()).build();
        let calls = async { [outer(&source).await, with_result(&source, [1, 2]).await] };
        assert_eq!(runtime_over(cache.clone()).scope(calls).await, [expected; 2]);
        cache.drain(TIMEOUT).await.unwrap();
        assert_eq!(tier.values(), 0);
        source.fetch_add(1, SeqCst);
    }
}

#[test]
fn a_write_with_a_list_behind_a_type_parameter_reaches_each_element() {
    isolated_sync(|| {
        let source = AtomicU32::new(0);
        let versions = || [1, 2, 3].map(|id| version(&source, id));
        assert_eq!(versions(), [0; 3]);
        block(&source, 1);
        assert_eq!(versions(), [1, 0, 0]);
        block(&source, [2, 3]);
        assert_eq!(versions()[1..], [2, 2]);
        let problems = Runtime::current().problems();
        assert!(
            matches!(&problems[..], [one] if one.contains("`member:..` has a `[i32; 2]`")),
            "{problems:?}"
        );
    });
}

#[test]
fn the_forms_that_the_compiler_suggests_invalidate_exactly() {
    #[derive(KeySegment)]
    struct Route(Vec<u64>);

    #[cached(bulk = ids, tags = ["listed:{ids}"])]
    fn listed(ids: &[u64]) -> HashMap<u64, bool> {
        ids.iter().map(|id| (*id, true)).collect()
    }
    #[cached(tags = ["blob:{hash}", "route:{route}", Tag::entity("path", &parts)])]
    fn whole(hash: &[u8], route: &Route, parts: Vec<String>) {}

    #[invalidates(for id in ids { tags = ["listed:{id}"] })]
    fn unlist(ids: &[u64]) {}
    #[invalidates(tags = ["blob:{hash}"])]
    fn by_bytes(hash: [u8; 2]) {}
    #[invalidates(tags = ["route:{route}"])]
    fn by_own_type(route: Route) {}
    #[invalidates(tags = [Tag::entity("path", parts)])]
    fn by_whole_list(parts: &[&str]) {}

    isolated_sync(|| {
        listed(&[1, 2, 3]);
        unlist(&[1, 2]);
        let writes: [fn(); 3] =
            [|| by_bytes([1, 2]), || by_own_type(Route(vec![1])), || by_whole_list(&["a"])];
        for write in writes {
            whole(&[1, 2], &Route(vec![1]), vec!["a".to_owned()]);
            assert!(whole::peek(&[1, 2], &Route(vec![1]), vec!["a".to_owned()]).is_some());
            write();
            assert!(whole::peek(&[1, 2], &Route(vec![1]), vec!["a".to_owned()]).is_none());
        }
        assert_eq!([1, 2, 3].map(|id| listed::peek(&id)), [None, None, Some(true)]);
    });
}

#[test]
fn the_id_of_an_entity_may_be_a_list() {
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "trail")]
    struct Trail(#[hydracache(id)] Vec<u64>);

    #[cached]
    fn trail() -> Trail {
        Trail(vec![1, 2])
    }
    isolated_sync(|| {
        trail();
        assert!(trail::peek().is_some());
        Runtime::current().default_cache().invalidate_tag(Tag::entity("trail", [1, 2])).fire();
        assert!(trail::peek().is_none());
    });
}
