//! A key is invalidated while a call waits for the load of another process, which hangs.

use std::future::{pending, ready};
use std::sync::Arc;
use std::time::Duration;

use hydracache_runtime::testing::InMemoryTier;
use hydracache_runtime::{CacheOptions, HydraCache, Tier as _};

use crate::support::function::Function;
use crate::support::source::{Row, Source};

struct Processes {
    tier: InMemoryTier,
    hanging: Function,
    waiting: Function,
    writing: Function,
    source: Arc<Source>,
}

impl Processes {
    fn new() -> Self {
        let tier = InMemoryTier::new();
        let [hanging, waiting, writing] =
            [(); 3].map(|()| Function::new(HydraCache::local().tier(tier.clone()).build()));
        Self { tier, hanging, waiting, writing, source: Source::new(1) }
    }

    async fn write_during<T>(&self, hangs: impl Future, call: impl Future<Output = T>) -> T {
        let mut hangs = Box::pin(hangs);
        while self.tier.values() == 0 {
            assert!(futures_util::poll!(&mut hangs).is_pending());
        }
        let write = async {
            while self.waiting.cache.tier_status().is_none_or(|tier| tier.waits == 0) {
                tokio::task::yield_now().await;
            }
            self.source.bump();
            self.writing.cache.flush().await.expect("the tier accepts it");
        };
        tokio::join!(call, write).0
    }
}

#[tokio::test]
async fn a_function_reads_its_source_afterwards_and_shares_the_value() {
    let all = Processes::new();
    let (hangs, call) = (all.hanging.call(1, pending), all.waiting.call(1, || all.source.load()));
    let row = all.write_during(hangs, call).await;
    let again = all.writing.call(1, || all.source.load()).await;
    assert_eq!((row.version, again.version, all.source.loads()), (1, 1, 1));
}

/// A write invalidates a start if it cannot know its row.
#[tokio::test]
async fn nobody_waits_for_a_load_from_before_the_invalidation_of_a_start() {
    let all = Processes::new();
    let tagged = || CacheOptions::new().tag("desk:1");
    let mut hangs = Box::pin(all.hanging.cache.get_or_insert_with("key", tagged(), pending::<Row>));
    while all.tier.values() == 0 {
        assert!(futures_util::poll!(&mut hangs).is_pending());
    }
    all.tier.change(&["default:t:%start:desk:".to_owned()], Duration::from_mins(1)).await.unwrap();
    all.waiting.cache.get_or_insert_with("key", tagged(), || ready(all.source.row())).await.unwrap();
    assert_eq!(all.waiting.cache.tier_status().unwrap().waits, 0);
}

#[tokio::test]
async fn the_value_of_a_closure_that_has_read_before_is_not_shared() {
    let all = Processes::new();
    let read = async |cache: &HydraCache| {
        let row = cache.get_or_insert_with("key", CacheOptions::new(), || ready(all.source.row())).await;
        row.expect("the key is valid").version
    };
    let hangs = all.hanging.cache.get_or_insert_with("key", CacheOptions::new(), pending::<Row>);
    assert_eq!(all.write_during(hangs, read(&all.waiting.cache)).await, 0);
    assert_eq!(read(&all.writing.cache).await, 1);
}
