//! What single writes send on a bus, and what they wait for.

use std::pin::pin;

use futures_util::FutureExt as _;
use hydracache::settings::HydraCacheConfig;
use hydracache::{LocalBuilder, Runtime};
use hydracache_db::DbCache;
use test_tools::wait::within;

use crate::bank::{End, Rows, Running, Way, balance, in_transaction};
use crate::wire::Wire;
use crate::{HUNG, SECOND, alone, holds_within};

fn on_wire(cache: impl FnOnce(LocalBuilder) -> LocalBuilder, test: impl AsyncFnOnce(&Wire, &Runtime)) {
    alone(async || {
        let (wire, folder) = (Wire::with_batches(), tempfile::tempdir().unwrap());
        Rows(folder.path().to_owned()).use_here();
        let runtime = Runtime::builder().cache(cache(wire.port().cache())).build().unwrap();
        within("the test", test(&wire, &runtime)).await;
    });
}

/// For each message, whether it opens a write, invalidates the row, and closes a write. Renewals, which
/// follow the time of the system too, are left out.
fn kinds(wire: &Wire) -> Vec<[bool; 3]> {
    let kind = |tags: &Vec<String>| {
        ["%pause:o:", "account:7", "%pause:c:"].map(|start| tags.iter().any(|tag| tag.starts_with(start)))
    };
    let mut all: Vec<_> = wire.messages().iter().map(kind).collect();
    all.dedup();
    all
}

#[test]
fn a_write_sends_one_more_message_and_closes_in_that_of_its_invalidation() {
    for way in [Way::Tag, Way::Stacked, Way::Blocking, Way::List, Way::Transaction] {
        on_wire(std::convert::identity, async |wire, runtime| {
            Running::begin(runtime, way, 7).await.end(End::Returns).await;
            assert_eq!(kinds(wire), [[true, false, false], [false, true, true]], "{way:?}");
        });
    }
}

#[test]
fn a_write_that_invalidates_nothing_only_closes() {
    on_wire(std::convert::identity, async |wire, runtime| {
        Running::begin(runtime, Way::Needless, 7).await.end(End::Returns).await;
        runtime.default_cache().drain(HUNG).await.unwrap();
        assert_eq!(kinds(wire), [[true, false, false], [false, false, true]]);
    });
}

#[test]
fn the_option_and_the_setting_save_that_message() {
    let without = async |wire: &Wire, runtime: &Runtime| {
        Running::begin(runtime, Way::Tag, 7).await.end(End::Returns).await;
        assert_eq!(kinds(wire), [[false, true, false]]);
    };
    on_wire(|cache| cache.announce_writes(false), without);
    alone(async || {
        let wire = Wire::with_batches();
        let config = serde_json::json!({"caches": {"default": {"announce_writes": false}}});
        let config: HydraCacheConfig = serde_json::from_value(config).unwrap();
        without(&wire, &Runtime::builder().cache(wire.port().cache()).config(config).build().unwrap()).await;
    });
}

#[test]
fn a_write_hides_nothing_while_it_waits_and_only_closes_if_it_is_dropped_then() {
    #[hydracache::invalidates(tags = ["account:7"])]
    #[hydracache::invalidates(balance(7))]
    async fn never_begins() {
        unreachable!("the announcement is not confirmed");
    }
    on_wire(std::convert::identity, async |wire, runtime| {
        let loads = async || runtime.scope(async { (balance(7).await, balance::stats().loads) }).await.1;
        assert_eq!(loads().await, 1);
        wire.set_hanging(true);
        {
            let mut write = pin!(runtime.scope(never_begins()));
            assert_eq!(write.as_mut().now_or_never(), None);
            wire.until_offered(1).await;
            assert_eq!(loads().await, 1);
        }
        wire.set_hanging(false);
        runtime.default_cache().drain(HUNG).await.unwrap();
        assert_eq!((kinds(wire), loads().await), (vec![[true, false, false], [false, false, true]], 1));
    });
}

#[test]
fn after_the_wait_each_attribute_of_a_write_hides_its_targets() {
    on_wire(std::convert::identity, async |_, runtime| {
        let read_both = async || {
            runtime
                .scope(async { (balance(7).await, balance(u64::MAX).await, balance::stats().loads) })
                .await
                .2
        };
        assert_eq!([read_both().await, read_both().await], [2, 2]);
        let write = Running::begin(runtime, Way::Stacked, 7).await;
        assert_eq!(read_both().await, 4);
        write.end(End::Returns).await;
    });
}

#[test]
fn an_intent_closes_in_the_message_of_its_key() {
    on_wire(std::convert::identity, async |wire, runtime| {
        for _ in 0..20 {
            Running::begin(runtime, Way::Intent, 7).await.end(End::Returns).await;
        }
        runtime.default_cache().drain(HUNG).await.unwrap();
        // Each second of the system may add a renewal.
        let is_open = |tags: &&Vec<String>| tags.iter().any(|tag| tag.starts_with("%pause:o:"));
        assert_eq!(wire.messages().iter().filter(|tags| !is_open(tags)).count(), 20);
    });
}

#[test]
fn a_dropped_cache_repeats_its_failed_write_and_closes_it() {
    alone(async || {
        let wire = Wire::with_batches();
        let cache = wire.port().cache().build();
        drop(cache.write_intent("key").unwrap());
        drop(cache);
        assert!(holds_within(HUNG, async || !wire.messages().is_empty() && wire.open_writes() == 0).await);
    });
}

#[test]
fn only_the_first_write_waits_for_a_bus_that_hangs() {
    on_wire(
        |cache| cache.tier_timeout(SECOND / 2),
        async |wire, runtime| {
            let announced = || runtime.default_cache().write_intent("key").unwrap();
            wire.set_hanging(true);
            let first = announced();
            assert_eq!(first.announced().now_or_never(), None);
            first.announced().await;
            let second = announced();
            assert_eq!(second.announced().now_or_never(), Some(()));
            wire.set_hanging(false);
            let waits_again = async || {
                wire.set_hanging(true);
                let intent = announced();
                let waits = intent.announced().now_or_never().is_none();
                wire.set_hanging(false);
                intent.cancel();
                runtime.default_cache().drain(HUNG).await.unwrap();
                waits
            };
            assert!(holds_within(HUNG, waits_again).await);
        },
    );
}

#[test]
fn writes_without_exact_targets_do_not_wait() {
    on_wire(std::convert::identity, async |wire, runtime| {
        wire.set_hanging(true);
        let writes =
            [Running::begin(runtime, Way::Import, 7).await, Running::begin(runtime, Way::Lagging, 7).await];
        wire.set_hanging(false);
        for write in writes {
            write.end(End::Returns).await;
        }
    });
}

#[test]
fn a_transaction_waits_only_before_its_commit_and_goes_on_if_its_caller_leaves() {
    on_wire(std::convert::identity, async |wire, runtime| {
        let folder = tempfile::tempdir().unwrap();
        let url = format!("sqlite://{}?mode=rwc", folder.path().join("db").display());
        let pool = sqlx::SqlitePool::connect(&url).await.unwrap();
        let is_committed = async || sqlx::query("select * from written").fetch_all(&pool).await.is_ok();
        wire.set_hanging(true);
        let mut tx = DbCache::new(runtime.default_cache().clone(), "bank").begin(&pool).await.unwrap();
        runtime.scope(in_transaction(&mut tx, 7)).await;
        assert!(tx.commit().now_or_never().is_none());
        wire.until_offered(1).await;
        assert!(!holds_within(SECOND / 5, is_committed).await);
        wire.set_hanging(false);
        assert!(holds_within(HUNG, is_committed).await);
    });
}
