//! The cures of the audit fit a program with a feed.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU32, Ordering::SeqCst};

use hydracache::audit::Audit;
use hydracache::prelude::*;
use hydracache_db::postgres;

use crate::pg_change_feed::Service;

#[derive(Clone, PartialEq, HydraCacheEntity)]
#[hydracache(entity = "parcel", collection = "parcels")]
struct Parcel {
    #[hydracache(id)]
    id: u32,
}

#[cached(skip(source))]
fn parcels(source: &AtomicU32) -> Vec<Parcel> {
    vec![Parcel { id: source.load(SeqCst) }]
}

#[invalidates(tags = ["parcel:{id}"])]
fn ship(id: u32) {}

fn audited() -> Runtime {
    Runtime::builder().cache(HydraCache::local().audit(Audit::test())).build().unwrap()
}

/// The message of the audit after a change that nothing reports.
fn message(runtime: &Runtime) -> String {
    let source = AtomicU32::new(1);
    runtime.sync_scope(|| parcels(&source));
    source.store(2, SeqCst);
    let outcome = catch_unwind(AssertUnwindSafe(|| runtime.sync_scope(|| parcels(&source))));
    *outcome.map(drop).unwrap_err().downcast().unwrap()
}

#[test]
fn a_cure_shows_only_tags_that_a_write_can_name() {
    let message = message(&audited());
    assert!(message.contains("`parcel:1`") && !message.contains("db:"), "{message}");
    assert!(!message.contains("trigger"), "{message}");
}

#[tokio::test]
async fn with_a_feed_a_cure_names_the_triggers() {
    let Some(service) = Service::start().await else { return };
    let runtime = audited();
    let feed = postgres::change_feed(service.pool.clone()).apply_to_cache(runtime.default_cache());
    let _feed = feed.start().await.unwrap();
    let message = message(&runtime);
    assert!(message.contains("triggers") && message.contains("`with_tag`"), "{message}");
}

#[tokio::test]
async fn only_a_write_before_the_load_suggests_a_lag() {
    let Some(service) = Service::start().await else { return };
    for has_written in [false, true] {
        let runtime = audited();
        // Its start empties the cache, but changes no source.
        let feed = postgres::change_feed(service.pool.clone()).apply_to_cache(runtime.default_cache());
        let _feed = feed.start().await.unwrap();
        if has_written {
            runtime.sync_scope(|| ship(1));
        }
        let message = message(&runtime);
        assert_eq!(message.contains("`lag = "), has_written, "{message}");
    }
}
