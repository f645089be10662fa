//! Correct programs that a naive audit would accuse.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::SystemTime;

use futures_util::FutureExt as _;
use hydracache::audit::Audit;
use hydracache::{cached, invalidates};

use super::production::{SECOND, audited};
use super::{Source, panic_of, report, row};

fn prices() -> HashMap<&'static str, f64> {
    HashMap::from([("a", 0.1), ("b", 0.2), ("c", 0.3)])
}

#[cached(tags = ["cart:{id}"])]
fn total(id: u64) -> f64 {
    prices().values().sum()
}

/// Its argument keeps a check from running it again.
#[cached(tags = ["carts"])]
fn summary(id: Option<u64>) -> (f64, String) {
    (total::uncached(id.unwrap()), prices().into_keys().collect::<Vec<_>>().join(", "))
}

/// Only further runs can tell.
#[cached(tags = ["cart:{id}"])]
fn letters(id: u64) -> String {
    prices().into_keys().filter(|key| *key != "c").collect()
}

#[invalidates(tags = ["audited:{id}"], hide = false)]
async fn slow_write(source: &Source, id: u64) {
    source.write();
    futures_util::pending!();
}

#[test]
fn sums_orders_and_slow_writes_raise_no_alarm() {
    // With no grace period at all, each write is slower than that.
    let ((runtime, _), source) = (audited(Audit::test().after_writes(false)), Source::default());
    let hits = std::env::var("HYDRACACHE_AUDITED_HITS").map_or(10_000, |hits| hits.parse().unwrap());
    runtime.sync_scope(|| {
        for id in 0..hits / 20 {
            row(&source, id);
            let mut write = Box::pin(slow_write(&source, id));
            assert!(write.as_mut().now_or_never().is_none());
            for _ in 0..6 {
                let _ = (total(id), summary(Some(id)), letters(id), row(&source, id));
            }
            write.now_or_never().unwrap();
        }
        assert!(report().checked >= hits && report().outdated == 0, "{:?}", report());
    });
}

#[cached(skip(source), ttl = "60s", refresh_ahead = "30s")]
async fn rate(source: Arc<Source>) -> u64 {
    source.read()
}

#[cached(skip(source), tags = ["product:{id}"])]
async fn price(source: Arc<Source>, id: u64) -> u64 {
    id + rate(source).await
}

#[tokio::test]
async fn a_value_may_outlive_a_part_that_was_refreshed() {
    let ((runtime, clock), source) = (audited(Audit::test()), Arc::new(Source::default()));
    let calls = async {
        price(source.clone(), 1).await;
        source.write();
        clock.advance(40 * SECOND);
        rate(source.clone()).await;
        while rate::peek() != Some(1) {
            tokio::task::yield_now().await;
        }
        assert_eq!((price(source.clone(), 1).await, price::stats().audit_loads > 0), (1, true));
    };
    runtime.scope(calls).await;
}

#[cached(skip(source), tags = ["report"])]
fn stamped(source: &Source, start: u64) -> (u8, u64) {
    (42, start + source.read())
}

#[test]
fn a_timestamp_fails_with_the_fix() {
    let (source, now) = (Source::default(), SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs());
    audited(Audit::test()).0.sync_scope(|| {
        let _ = (stamped(&source, now), source.write());
        let message = panic_of(|| stamped(&source, now)).unwrap();
        assert!(
            message.contains("cure: the difference looks like a time") && message.contains("`audit_by"),
            "{message}"
        );
    });
}
