//! Two processes that share a second tier: one reads, and the other one writes and invalidates.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use hydracache_runtime::testing::{InMemoryTier, ManualClock};
use hydracache_runtime::{HydraCache, PlantedBug};

use crate::must_go_red;
use crate::support::function::{Function, declared_tag, late_tag};
use crate::support::source::Source;

/// The bugs that the tests in this file detect.
pub(crate) const COVERED: &[PlantedBug] = &[
    PlantedBug::EndlessLease,
    PlantedBug::CatchUpKeepsUnreported,
    PlantedBug::TierReadBeforeInvalidation,
    PlantedBug::NoMarkerCheck,
    PlantedBug::MarkersAfterLoad,
    PlantedBug::NoEpochCheck,
    PlantedBug::LikelyTagIsTrusted,
    PlantedBug::OverwriteIgnoresOthers,
    PlantedBug::LateWaiterIsNotChecked,
];

const KEY: u64 = 7;

struct Processes {
    tier: InMemoryTier,
    /// The connection of `here`.
    connection: InMemoryTier,
    clock: ManualClock,
    here: Function,
    there: Function,
    source: Arc<Source>,
}

impl Processes {
    fn new() -> Self {
        let (tier, clock) = (InMemoryTier::new(), ManualClock::new());
        // Without reports, because they would make up for most of the bugs.
        let connection = tier.clone().without_reports();
        let here = HydraCache::local().clock(clock.clone()).tier(connection.same_connection()).build();
        let there = HydraCache::local().tier(tier.clone()).build();
        let [here, there] = [here, there].map(Function::new);
        Self { tier, connection, clock, here, there, source: Source::new(KEY) }
    }

    async fn read(&self, process: &Function) -> u64 {
        process.call(KEY, || self.source.load()).await.version
    }

    /// Writes the source and invalidates it in the other process.
    async fn write(&self, tag: String) -> u64 {
        let version = self.source.bump();
        self.there.cache.invalidate_tag(tag).await.expect("the tier accepts it");
        version
    }

    /// Waits until the values that were loaded so far are in the tier, or were refused.
    async fn settle(&self, process: &Function, writes: u64) {
        while process.cache.tier_status().is_none_or(|tier| tier.stores + tier.refused_stores < writes) {
            tokio::task::yield_now().await;
        }
    }
}

fn run<F: Future<Output = u64>>(scenario: impl Fn(Processes) -> F) -> u64 {
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().expect("the runtime starts");
    runtime.block_on(async {
        let scenario = scenario(Processes::new());
        tokio::time::timeout(Duration::from_secs(60), scenario).await.expect("the scenario ends")
    })
}

#[test]
fn copies_without_the_end_of_their_lease() {
    must_go_red(PlantedBug::EndlessLease, || {
        run(async |all: Processes| {
            all.read(&all.there).await;
            all.settle(&all.there, 1).await;
            all.read(&all.here).await;
            all.connection.disconnect();
            let version = all.write(declared_tag(KEY)).await;
            all.clock.advance(Duration::from_secs(1));
            u64::from(all.read(&all.here).await < version)
        })
    });
}

#[test]
fn copies_that_outlive_a_catch_up() {
    must_go_red(PlantedBug::CatchUpKeepsUnreported, || {
        run(async |all: Processes| {
            // Often enough for the thread-local cache.
            for _ in 0..100 {
                all.read(&all.here).await;
            }
            let version = all.write(declared_tag(KEY)).await;
            all.here.cache.catch_up().await.expect("it has a tier");
            u64::from(all.read(&all.here).await < version)
        })
    });
}

#[test]
fn reads_of_the_tier_before_it_has_accepted_an_invalidation() {
    must_go_red(PlantedBug::TierReadBeforeInvalidation, || {
        run(async |all: Processes| {
            let mut stale = 0;
            for round in 1..=200 {
                all.read(&all.here).await;
                all.settle(&all.here, round).await;
                let version = all.source.bump();
                all.here.cache.invalidate_tag(declared_tag(KEY)).fire();
                stale += u64::from(all.read(&all.here).await < version);
                all.here.cache.invalidate_tag(declared_tag(KEY)).await.expect("the tier accepts it");
                all.tier.lose_everything();
                if stale > 0 {
                    break;
                }
            }
            stale
        })
    });
}

#[test]
fn values_without_a_look_at_their_markers() {
    must_go_red(PlantedBug::NoMarkerCheck, || {
        run(async |all: Processes| {
            all.read(&all.there).await;
            all.settle(&all.there, 1).await;
            let version = all.write(declared_tag(KEY)).await;
            u64::from(all.read(&all.here).await < version)
        })
    });
}

/// The other process writes while a value is being loaded. Returns whether that value is used afterwards.
async fn write_during_a_load(all: Processes, tag: String) -> u64 {
    let (gate, load) = all.source.gated();
    let loading = all.here.call(KEY, || load);
    let writing = async {
        while all.source.loads() == 0 {
            tokio::task::yield_now().await;
        }
        let version = all.write(tag).await;
        gate.open();
        version
    };
    let (_, version) = tokio::join!(loading, writing);
    all.settle(&all.here, 1).await;
    let stale = all.read(&all.there).await;
    u64::from(stale < version)
}

#[test]
fn markers_from_after_the_load() {
    must_go_red(PlantedBug::MarkersAfterLoad, || run(|all| write_during_a_load(all, declared_tag(KEY))));
}

#[test]
fn late_tags_without_their_epochs() {
    must_go_red(PlantedBug::NoEpochCheck, || run(|all| write_during_a_load(all, late_tag(KEY))));
}

#[test]
fn likely_tags_without_a_comparison_of_their_markers() {
    must_go_red(PlantedBug::LikelyTagIsTrusted, || {
        run(async |all: Processes| {
            all.there.call(KEY, || std::future::ready(all.source.row())).await;
            all.settle(&all.there, 1).await;
            all.write(declared_tag(KEY)).await;
            write_during_a_load(all, late_tag(KEY)).await
        })
    });
}

#[test]
fn late_waiters_without_an_answer_of_the_tier() {
    must_go_red(PlantedBug::LateWaiterIsNotChecked, || {
        run(async |all: Processes| {
            let (gate, load) = all.source.gated();
            let joining = async {
                while all.source.loads() == 0 {
                    tokio::task::yield_now().await;
                }
                let version = all.write(late_tag(KEY)).await;
                all.clock.advance(Duration::from_secs(10));
                let (read, ()) = futures_util::future::join(all.read(&all.here), async { gate.open() }).await;
                u64::from(read < version)
            };
            tokio::join!(all.here.call(KEY, || load), joining).1
        })
    });
}

#[test]
fn a_refresh_that_ignores_an_overlapping_write() {
    must_go_red(PlantedBug::OverwriteIgnoresOthers, || {
        run(async |all: Processes| {
            let (gate, load) = all.source.gated();
            let writing = async {
                while all.source.loads() == 0 {
                    tokio::task::yield_now().await;
                }
                let version = all.source.bump();
                all.there.invalidate(KEY).await.expect("the tier accepts it");
                gate.open();
                version
            };
            let (_, version) = tokio::join!(all.here.refresh(KEY, || load), writing);
            all.settle(&all.here, 1).await;
            u64::from(all.read(&all.there).await < version)
        })
    });
}
