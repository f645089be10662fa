//! The policy macros: each setting has its effect.

mod ignore_case;
mod keys_and_tags;
mod prepared;
mod refresh;
mod times;

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use hydracache_db::{DbCache, HydraCacheEntity, PreparedQueryPolicy, QueryCachePolicy, Result};
use hydracache_runtime::HydraCache;
use hydracache_runtime::testing::ManualClock;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "user", collection = "users")]
struct User {
    #[hydracache(id)]
    id: i64,
    #[hydracache(tenant)]
    company: u32,
}

fn seconds(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

/// Lets spawned tasks run until they wait.
async fn settle() {
    for _ in 0..20 {
        tokio::task::yield_now().await;
    }
}

/// A simulated database that returns the number of the read, and a cache with a manual clock.
#[derive(Clone)]
struct Database {
    cache: HydraCache,
    queries: DbCache,
    clock: ManualClock,
    state: Arc<State>,
}

#[derive(Default)]
struct State {
    reads: AtomicU32,
    fails: AtomicBool,
    waits: AtomicBool,
    gate: Notify,
}

impl Database {
    /// The default time to live is 1,000 seconds.
    fn new() -> Self {
        let clock = ManualClock::new();
        let cache = HydraCache::local().clock(clock.clone()).default_ttl(seconds(1_000)).build();
        let queries = DbCache::new(cache.clone(), "db");
        Self { cache, queries, clock, state: Arc::default() }
    }

    fn row(&self) -> impl Future<Output = io::Result<u32>> + Send + use<> {
        let state = Arc::clone(&self.state);
        async move {
            let number = state.reads.fetch_add(1, Ordering::SeqCst) + 1;
            if state.waits.load(Ordering::SeqCst) {
                state.gate.notified().await;
            }
            if state.fails.load(Ordering::SeqCst) { Err(io::Error::other("down")) } else { Ok(number) }
        }
    }

    /// Runs a query with a policy. The result is the number of the database read.
    async fn try_read(&self, policy: QueryCachePolicy) -> Result<u32> {
        self.queries.cached_with::<u32>(policy).load(|| self.row()).await
    }

    async fn read(&self, policy: QueryCachePolicy) -> u32 {
        self.try_read(policy).await.unwrap()
    }

    async fn read_id(&self, policy: PreparedQueryPolicy, id: u32) -> u32 {
        self.queries.prepare::<u32>(policy).load_id(id, || self.row()).await.unwrap()
    }

    /// Runs a query in a new task.
    fn spawn(&self, policy: QueryCachePolicy) -> tokio::task::JoinHandle<Result<u32>> {
        let this = self.clone();
        tokio::spawn(async move { this.try_read(policy).await })
    }

    fn fail(&self) {
        self.state.fails.store(true, Ordering::SeqCst);
    }

    /// Blocks all further reads.
    fn wait(&self) {
        self.state.waits.store(true, Ordering::SeqCst);
    }

    fn reads(&self) -> u32 {
        self.state.reads.load(Ordering::SeqCst)
    }
}
