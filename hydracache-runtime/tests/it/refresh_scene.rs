//! Shared by the tests of refreshes and timeouts: a manual data source, a cached value that becomes stale,
//! and all ways to invalidate it.

use std::collections::VecDeque;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{
    CacheOptions, CacheResult, CacheStats, Eviction, HydraCache, RefreshOptions, TypedCache,
};
use tokio::sync::oneshot;

use crate::support::{plain, seconds, tagged, timed};

pub(crate) const NANO: Duration = Duration::from_nanos(1);

pub(crate) fn just_before(moment: Duration) -> Duration {
    moment.saturating_sub(NANO)
}

/// The time to live of the value in a scene.
pub(crate) const TTL: Duration = Duration::from_secs(10);

#[derive(Debug)]
enum Answer {
    Value(u32),
    Failure,
    Panic,
}

/// A data source whose loads wait until the test answers them, in their order.
#[derive(Debug, Clone, Default)]
pub(crate) struct ManualSource(Arc<Mutex<Loads>>);

#[derive(Debug, Default)]
struct Loads {
    runs: u32,
    dropped: u32,
    waiting: VecDeque<oneshot::Sender<Answer>>,
}

/// Counts a load that is dropped before it completes.
struct Unfinished(Option<ManualSource>);

impl Unfinished {
    fn end(mut self) {
        self.0 = None;
    }
}

impl Drop for Unfinished {
    fn drop(&mut self) {
        if let Some(source) = &self.0 {
            source.loads().dropped += 1;
        }
    }
}

impl ManualSource {
    fn loads(&self) -> MutexGuard<'_, Loads> {
        self.0.lock().unwrap()
    }

    /// Starts a load.
    pub(crate) fn load(&self) -> impl Future<Output = io::Result<u32>> + Send + 'static + use<> {
        let (sender, receiver) = oneshot::channel();
        let mut loads = self.loads();
        loads.runs += 1;
        loads.waiting.push_back(sender);
        drop(loads);
        let unfinished = Unfinished(Some(self.clone()));
        async move {
            let answer = receiver.await.expect("the test answers the load");
            unfinished.end();
            match answer {
                Answer::Value(value) => Ok(value),
                Answer::Failure => Err(io::Error::other("the source failed")),
                Answer::Panic => panic!("this loader panics for the test"),
            }
        }
    }

    /// The number of started loads.
    pub(crate) fn runs(&self) -> u32 {
        self.loads().runs
    }

    /// The number of loads that were dropped before they completed.
    pub(crate) fn dropped(&self) -> u32 {
        self.loads().dropped
    }

    #[track_caller]
    fn send_answer(&self, answer: Answer) {
        let oldest = self.loads().waiting.pop_front();
        oldest.expect("a load is waiting").send(answer).expect("the load is still running");
    }

    /// Makes the oldest load return a value.
    #[track_caller]
    pub(crate) fn answer(&self, value: u32) {
        self.send_answer(Answer::Value(value));
    }

    /// Makes the newest load return a value.
    #[track_caller]
    pub(crate) fn answer_last(&self, value: u32) {
        let last = self.loads().waiting.pop_back();
        last.expect("a load is waiting").send(Answer::Value(value)).expect("the load is still running");
    }

    #[track_caller]
    pub(crate) fn fail(&self) {
        self.send_answer(Answer::Failure);
    }

    #[track_caller]
    pub(crate) fn panic(&self) {
        self.send_answer(Answer::Panic);
    }

    /// Forgets the oldest load, because it was dropped.
    pub(crate) fn forget(&self) {
        drop(self.loads().waiting.pop_front());
    }
}

/// Runs the background tasks as far as possible without advancing the clock.
pub(crate) async fn settle() {
    for _ in 0..20 {
        tokio::task::yield_now().await;
    }
}

/// A typed cache whose key `k` was loaded as 1 at time zero, with the tag `t` and the TTL [`TTL`].
#[derive(Debug)]
pub(crate) struct Scene {
    pub(crate) view: TypedCache<u32>,
    pub(crate) clock: ManualClock,
    pub(crate) source: ManualSource,
}

impl Scene {
    pub(crate) async fn new(eviction: Eviction) -> Self {
        let scene = Self::empty(eviction);
        // A call with a long window, so that the sweeper keeps the stale value for calls with shorter ones.
        let kept = RefreshOptions::new().stale_on_loader_error(seconds(3_600));
        let one = || async { Ok::<_, io::Error>(1) };
        scene.view.get_or_load_with_refresh("k", with_ttl(), kept, one).await.unwrap();
        scene
    }

    /// A scene without the value.
    pub(crate) fn empty(eviction: Eviction) -> Self {
        let (cache, clock) = timed(eviction);
        Self { view: cache.typed("v"), clock, source: ManualSource::default() }
    }

    pub(crate) fn cache(&self) -> &HydraCache {
        self.view.cache()
    }

    pub(crate) fn stats(&self) -> CacheStats {
        self.cache().stats()
    }

    /// A call that loads from the manual source.
    pub(crate) async fn ask(&self, refresh: RefreshOptions) -> CacheResult<u32> {
        self.view.get_or_load_with_refresh("k", with_ttl(), refresh, || self.source.load()).await
    }

    /// As [`ask`](Self::ask), with a load that outlives its caller.
    pub(crate) async fn ask_adopting(&self, refresh: RefreshOptions) -> CacheResult<u32> {
        self.view.get_or_load_with_refresh("k", with_ttl().adopt(), refresh, || self.source.load()).await
    }

    /// A call with default options that loads from the manual source.
    pub(crate) async fn load(&self) -> CacheResult<u32> {
        self.view.get_or_load("k", with_ttl(), || self.source.load()).await
    }

    /// The result of a read without a load.
    pub(crate) fn cached(&self) -> Option<u32> {
        self.view.peek("k").unwrap()
    }
}

/// The options of the value in a scene.
pub(crate) fn with_ttl() -> CacheOptions {
    tagged("t").ttl(TTL)
}

/// A way to invalidate the value of a scene, with its name.
pub(crate) type Ending = (&'static str, fn(&TypedCache<u32>));

/// All ways to invalidate a value. Afterwards the value 1 of a scene must never be returned again.
pub(crate) const ENDINGS: [Ending; 10] = [
    ("remove", |view| view.remove("k").fire()),
    ("remove by its raw key", |view| view.cache().remove("v:k").fire()),
    ("invalidate_tag", |view| view.invalidate_tag("t").fire()),
    ("clear", |view| view.clear().fire()),
    ("invalidate_prefix", |view| view.invalidate_prefix("k").fire()),
    ("invalidate_prefix of the namespace", |view| view.cache().invalidate_prefix("v").fire()),
    ("flush", |view| view.cache().flush().fire()),
    ("put", |view| view.put("k", 99, with_ttl()).fire()),
    ("a write intent with a put", |view| {
        view.cache().write_intent("v:k").unwrap().put(99_u32, plain().ttl(TTL)).fire();
    }),
    ("a write intent that was dropped", |view| drop(view.cache().write_intent("v:k").unwrap())),
];

/// Stale-while-revalidate for 20 seconds.
pub(crate) fn revalidating() -> RefreshOptions {
    RefreshOptions::new().stale_while_revalidate(seconds(20))
}

/// Stale-on-error for 20 seconds.
pub(crate) fn stale_on_error() -> RefreshOptions {
    RefreshOptions::new().stale_on_loader_error(seconds(20))
}
