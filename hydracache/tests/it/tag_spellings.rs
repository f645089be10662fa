//! A template and `format!` differ for an id with its own `Display`.
//!
//! A finding ends the caching of its name in the whole process, so each test has its own.

use std::sync::atomic::{AtomicU32, Ordering::SeqCst};

use hydracache::Tag;
use hydracache::prelude::*;
#[cfg(feature = "sharing")]
use hydracache::testing::InMemoryTier;

use crate::support::{isolated_sync, runtime_over, warnings};
#[cfg(feature = "sharing")]
use crate::unshared_values::TIMEOUT;

#[derive(Clone, Copy, KeySegment)]
struct Id(u8);

impl std::fmt::Display for Id {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:03}", self.0)
    }
}

#[cached(tags = |ids| ids.iter().map(|id| format!("spelled-article:{id}")))]
fn formatted() -> Vec<Id> {
    vec![Id(7)]
}

#[cached(tags = |ids| ids.iter().map(|id| Tag::entity("cured", id)))]
fn cured() -> Vec<Id> {
    vec![Id(7)]
}

#[invalidates(tags = ["spelled-article:{id}"])]
fn restock(id: Id) {}

#[invalidates(tags = ["cured:{id}"])]
fn restock_cured(id: Id) {}

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "spelled-shelf")]
struct Shelf(#[hydracache(id)] Id);

#[cached]
fn shelf(id: Id) -> Shelf {
    Shelf(id)
}

#[test]
fn both_spellings_are_named_once() {
    let logged = warnings(|| {
        isolated_sync(|| {
            formatted();
            [7, 8, 7].map(Id).into_iter().for_each(restock);
        });
    });
    assert_eq!(logged.len(), 1, "{logged:?}");
    for part in ["`spelled-article:7`", "`spelled-article:007`", "Tag::entity(\"spelled-article\", id)"] {
        assert!(logged[0].contains(part), "{logged:?}");
    }
}

#[test]
fn the_manual_api_is_compared_with_the_id_of_an_entity() {
    isolated_sync(|| {
        assert_eq!(warnings(|| _ = shelf(Id(7))), [""; 0]);
        let logged = warnings(|| {
            Runtime::current().default_cache().invalidate_tag(format!("spelled-shelf:{}", Id(7))).fire();
        });
        assert!(matches!(&logged[..], [one] if one.contains("`spelled-shelf:007`")), "{logged:?}");
    });
}

#[test]
fn the_cure_works_and_gets_no_warning() {
    isolated_sync(|| {
        assert_eq!(warnings(|| restock_cured(cured()[0])), [""; 0]);
        assert!(cured::peek().is_none());
    });
}

#[test]
fn a_late_id_is_compared_too_and_the_cure_fits_its_template() {
    #[cached(tags = ["spelled-shop:1:item:{id}"])]
    fn item(id: Id) {}

    #[cached(tags = ["spelled-shop:{shop}:item:{id}"])]
    fn of_shop(shop: u32, id: Id) {}

    isolated_sync(|| {
        (2..1_000).for_each(|shop| of_shop(shop, Id(7)));
        item(Id(7));
        let logged =
            warnings(|| Runtime::current().default_cache().invalidate_tag("spelled-shop:1:item:007").fire());
        assert!(matches!(&logged[..], [one] if !one.contains("Tag::entity")), "{logged:?}");
    });
}

#[test]
fn a_write_that_formats_in_its_attribute_leaves_nothing_stale() {
    #[cached(skip(source), tags = ["spelled-user:{id}"])]
    fn user(source: &AtomicU32, id: Id) -> u32 {
        source.load(SeqCst)
    }
    #[invalidates(tags = ids.iter().map(|id| format!("spelled-user:{id}")))]
    fn save_all(source: &AtomicU32, ids: &[Id]) {
        source.fetch_add(1, SeqCst);
    }

    isolated_sync(|| {
        let source = AtomicU32::new(0);
        for expected in 0..3 {
            assert_eq!(user(&source, Id(7)), expected);
            save_all(&source, &[Id(7)]);
        }
    });
}

#[test]
fn a_finding_without_a_colon_spares_other_tags() {
    #[cached(tags = ["unspaced-{id}"])]
    fn member(id: Id) {}
    #[cached(tags = ["settings"])]
    fn settings() {}

    isolated_sync(|| {
        member(Id(7));
        settings();
        Runtime::current().default_cache().invalidate_tag("unspaced-007").fire();
        assert_eq!((member::peek(Id(7)), settings::peek()), (None, Some(())));
    });
}

#[test]
fn templates_alone_and_a_helper_with_entity_stay_cached() {
    #[derive(Clone, Copy, KeySegment)]
    struct Page(u8);
    impl std::fmt::Display for Page {
        fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            write!(f, "{}", self.0 + 1)
        }
    }
    fn leaf_tag(page: Page) -> Tag {
        Tag::entity("leaf", page)
    }
    #[cached(tags = ["leaf:{page}"])]
    fn read(page: Page) {}
    #[invalidates(tags = [leaf_tag(page)])]
    fn write(page: Page) {}

    isolated_sync(|| {
        [0, 1, 2].map(Page).into_iter().for_each(read);
        write(Page(2));
        assert_eq!([0, 1, 2].map(|page| read::peek(Page(page)).is_some()), [true, true, false]);
    });
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn a_finding_ends_the_values_of_its_name_and_those_made_of_them_in_each_cache() {
    #[cached(skip(source), tags = ["spelled-team:{id}"])]
    async fn team(source: &AtomicU32, id: Id) -> u32 {
        source.load(SeqCst)
    }
    #[cached(skip(source))]
    async fn league(source: &AtomicU32) -> u32 {
        team(source, Id(8)).await
    }
    #[cached(skip(source), tags = ["spelled-teams:1"])]
    async fn unrelated(source: &AtomicU32) -> u32 {
        source.load(SeqCst)
    }

    let source = AtomicU32::new(0);
    let read = async || [league(&source).await, team(&source, Id(7)).await, unrelated(&source).await];
    let caches = [HydraCache::local().build(), HydraCache::local().tier(InMemoryTier::new()).build()];
    for cache in &caches {
        assert_eq!(runtime_over(cache.clone()).scope(read()).await, [0; 3]);
        cache.drain(TIMEOUT).await.unwrap();
    }
    HydraCache::local().build().invalidate_tag(format!("spelled-team:{}", Id(7))).await.unwrap();
    for expected in 1..4 {
        source.store(expected, SeqCst);
        for cache in &caches {
            assert_eq!(runtime_over(cache.clone()).scope(read()).await, [expected, expected, 0]);
            cache.drain(TIMEOUT).await.unwrap();
        }
    }
}
