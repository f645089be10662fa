//! `unconfirmed = "fail"`, and one message for all targets of a write.

use std::sync::Arc;
use std::time::Duration;

use hydracache::bus::CacheInvalidation;
#[cfg(feature = "sharing")]
use hydracache::bus::{CacheInvalidationBus, CacheInvalidationReceive, InMemoryInvalidationBus};
use hydracache::prelude::*;
#[cfg(feature = "sharing")]
use hydracache::testing::InMemoryTier;
use hydracache::writes::{CommitList, NotConfirmed};

use crate::support::runtime_over;

#[derive(Debug, PartialEq)]
enum SaveError {
    Refused,
    NotConfirmed(String),
}

impl From<NotConfirmed> for SaveError {
    fn from(error: NotConfirmed) -> Self {
        Self::NotConfirmed(error.to_string())
    }
}

type Saved = Result<u32, SaveError>;

#[cached(skip(source), tags = ["fare:{id}"])]
fn fare(id: u32, source: u32) -> u32 {
    source
}

#[invalidates(fare(1), tags = ["fare:2", "fare:3"], unconfirmed = "fail")]
async fn save(outcome: Saved) -> Saved {
    outcome
}

#[invalidates(tags = ["fare:{result}"], new_row, at = "after_ok")]
#[invalidates(fare(1), when = |fare| *fare > 0, unconfirmed = "fail")]
async fn save_if_changed(outcome: Saved) -> Saved {
    outcome
}

#[cache_put(fare(1), unconfirmed = "fail")]
fn replace(outcome: Saved) -> Saved {
    outcome
}

#[invalidates(fare(1), unconfirmed = "log")]
async fn save_anyway(outcome: Saved) -> Saved {
    outcome
}

#[invalidates(fare(1), tags = ["fare:2", "fare:3"], at = commit(list))]
fn save_in(list: &CommitList) {}

async fn all_writes(outcome: fn() -> Saved) -> [Saved; 3] {
    [save(outcome()).await, save_if_changed(outcome()).await, replace(outcome())]
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn a_write_says_that_it_has_happened_but_was_not_confirmed() {
    let (tier, long) = (InMemoryTier::new(), Duration::from_secs(60));
    let cache = HydraCache::local().tier(tier.same_connection()).tier_timeout(long).build();
    let writes = async {
        assert_eq!(all_writes(|| Ok(2)).await, [Ok(2), Ok(2), Ok(2)]);
        tier.disconnect();
        fare(1, 2);
        assert_eq!((save_anyway(Ok(3)).await, fare(1, 3)), (Ok(3), 3));
        assert_eq!(cache.stats().unconfirmed_writes, 1);
        for saved in all_writes(|| Ok(4)).await {
            let Err(SaveError::NotConfirmed(text)) = saved else { panic!("{saved:?}") };
            assert!(text.starts_with("the write itself has happened"), "{text}");
        }
        assert_eq!(fare(1, 4), 4);
        assert!(save_if_changed(Ok(0)).await.is_err(), "the option also covers the first attribute");
        for saved in all_writes(|| Err(SaveError::Refused)).await {
            assert_eq!(saved, Err(SaveError::Refused), "the error of the function comes first");
        }
        tier.resume();
        cache.drain(long).await.unwrap();
        assert_eq!(save(Ok(5)).await, Ok(5));
    };
    runtime_over(cache.clone()).scope(writes).await;
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn the_targets_of_a_write_are_one_message() {
    let bus = Arc::new(InMemoryInvalidationBus::default());
    let mut messages = bus.subscribe();
    let cache = HydraCache::local().shared_invalidation_bus(bus).build();
    let (caches, list) = (runtime_over(cache.clone()), CommitList::new());
    caches.scope(save(Ok(1))).await.unwrap();
    caches.sync_scope(|| save_in(&list));
    list.commit().await.unwrap();
    cache.invalidate_tags(["a", "b", "c"]).await.unwrap();
    let mut sizes = Vec::new();
    while sizes.len() < 3 {
        let CacheInvalidationReceive::Message(message) = messages.recv().await else {
            panic!("a message is lost")
        };
        match message.into_invalidation() {
            CacheInvalidation::Position => {}
            CacheInvalidation::Batch(all) => sizes.push(all.len()),
            _ => sizes.push(1),
        }
    }
    assert_eq!(sizes, [5, 5, 6], "three targets, and a second form of each tag");
}
