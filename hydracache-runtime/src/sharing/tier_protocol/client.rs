//! [`TierClient`]: the calls of a tier, with their timeout, their circuit breaker and their counters.

use std::error::Error as _;
use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use bytes::Bytes;
use tokio::runtime::Handle;

use super::TierConfig;
use super::absences::{Absences, with_absences};
use crate::base::error::{CacheResult, Error, ErrorKind};
use crate::base::secrets::masked;
use crate::base::sync::stack::grow_stack;
use crate::base::sync::{Arc, PlainMutex, block_on};
use crate::base::time::clock::{SystemClock, Tick};
use crate::base::time::sleep::{first_of, system_sleep};
use crate::engine::{Engine, Frame};
use crate::lease::NearCopies;
use crate::problem::QUIET;
use crate::sharing::tier_storage::{Breaker, Counts, Names, TierRead, TierStatus, Token};
use crate::sharing::unsent::Unsent;

/// How the parts of the protocol reach the tier of one cache. It knows none of them.
pub(super) struct TierClient {
    pub(super) config: TierConfig,
    pub(super) names: Names,
    pub(super) counts: Counts,
    pub(super) near: NearCopies,
    pub(super) absences: Absences,
    /// Not the clock of the cache, which may stand still in tests.
    clock: SystemClock,
    breaker: PlainMutex<Breaker>,
    /// With its time on the clock of the cache.
    last_error: PlainMutex<Option<(Error, Tick)>>,
    /// The tokio runtime of the thread that sends invalidations and stores loaded values.
    worker: Handle,
    unsent: Arc<Unsent>,
}

impl fmt::Debug for TierClient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TierClient").field("config", &self.config).finish_non_exhaustive()
    }
}

impl TierClient {
    pub(super) fn new(
        config: TierConfig,
        names: Names,
        near: NearCopies,
        worker: Handle,
        unsent: Arc<Unsent>,
    ) -> Self {
        Self {
            config,
            names,
            counts: Counts::default(),
            near,
            absences: Absences::default(),
            clock: SystemClock::new(),
            breaker: PlainMutex::default(),
            last_error: PlainMutex::default(),
            worker,
            unsent,
        }
    }

    /// The time on the clock of the system.
    pub(super) fn now(&self) -> Tick {
        Tick::of(&self.clock)
    }

    pub(super) fn is_local(&self) -> bool {
        self.config.tier.is_local()
    }

    /// The runtime for background tasks. Ends the standby, because until then no thread would run them.
    pub(super) fn worker(&self) -> &Handle {
        self.near.end_standby();
        &self.worker
    }

    /// Calls the tier, unless the circuit breaker is open. Cancels the call at the timeout.
    pub(super) async fn call<T>(&self, call: impl Future<Output = CacheResult<T>>) -> CacheResult<T> {
        let begin = self.now();
        if !self.breaker.lock().lets_pass(begin) {
            Counts::increment(&self.counts.skipped);
            return Err(Error::Backend("the second tier is not asked for a while, because it has failed"));
        }
        self.observe(begin, call).await
    }

    /// Calls the tier even if the circuit breaker is open, and cancels the call at the timeout. The breaker
    /// and the counters learn the result.
    pub(super) async fn observe<T>(
        &self,
        begin: Tick,
        call: impl Future<Output = CacheResult<T>>,
    ) -> CacheResult<T> {
        let timeout = self.config.timeout;
        let answer = first_of(call, system_sleep(timeout)).await;
        let is_timeout = answer.is_none();
        let result = answer.unwrap_or_else(|| {
            let message = format!("the second tier did not answer within {timeout:?} (its `tier_timeout`)");
            Err(Error::new(ErrorKind::Backend, message))
        });
        let now = self.now();
        match &result {
            Ok(_) => {
                self.breaker.lock().succeeded();
                self.counts.latency.add(now.nanos_since(begin));
            }
            Err(error) => {
                self.breaker.lock().failed(now);
                self.unsent.record_tier_failure(is_timeout);
                Counts::increment(&self.counts.failures);
                tracing::debug!(error = %masked(&error), "a call of the second tier failed");
                *self.last_error.lock() = Some((error.clone(), self.near.now()));
            }
        }
        result
    }

    /// [`Tier::read`](crate::Tier::read) for markers that may be those of absences.
    pub(super) async fn read(&self, value: Option<&str>, markers: &[String]) -> CacheResult<TierRead> {
        let stored = self.absences.with_epochs(&self.names, markers);
        let read = self.call(self.config.tier.read(value, stored.as_deref().unwrap_or(markers))).await?;
        Ok(if stored.is_some() { with_absences(&self.names, read, markers) } else { read })
    }

    /// [`Tier::create`](crate::Tier::create) for markers that may be those of absences.
    pub(super) async fn create(&self, markers: &[String]) -> CacheResult<TierRead> {
        let stored = self.absences.with_epochs(&self.names, markers);
        let ttl = self.config.marker_ttl();
        let read = self.call(self.config.tier.create(stored.as_deref().unwrap_or(markers), ttl)).await?;
        Ok(if stored.is_some() { with_absences(&self.names, read, markers) } else { read })
    }

    /// The record under a name and the time that it has left, without any marker.
    pub(super) async fn read_record(&self, name: &str) -> CacheResult<Option<(Bytes, Duration)>> {
        Ok(self.call(self.config.tier.read(Some(name), &[])).await?.value)
    }

    /// Replaces or removes the record with this token. Returns whether it was still there.
    pub(super) async fn replace(
        &self,
        name: &str,
        replaces: &Token,
        new: Option<(Bytes, Duration)>,
    ) -> CacheResult<bool> {
        self.call(self.config.tier.replace(name, replaces.as_bytes(), new)).await
    }

    /// Runs a write on the thread of the tier, where it counts as unsent until it ends. A write to a local
    /// tier runs on this thread instead. So it is done when this returns, and survives a kill of the process.
    pub(super) fn dispatch(&self, write: impl Future<Output = ()> + Send + 'static) {
        if !self.config.tier.is_local() {
            return drop(self.worker().spawn(self.unsent.count(write)));
        }
        // The write may run the `Serialize` of a value, which is user code. As on the thread of the tier,
        // that code is no part of the cached call: it gets an empty frame, and its panic stops here.
        let write = AssertUnwindSafe(|| Frame::empty().enter(|| grow_stack(|| block_on(Box::pin(write)))));
        drop(catch_unwind(write));
    }

    pub(super) fn record_unreadable(&self) {
        Counts::increment(&self.counts.unreadable);
    }

    /// Runs a removal that no result depends on, on the thread of the tier.
    pub(super) fn erase_in_background(&self, erasure: impl Future<Output = ()> + Send + 'static) {
        drop(self.worker().spawn(self.unsent.count_erasure(erasure)));
    }

    /// Waits until the tier has accepted the invalidations that are queued now, also through an outage.
    pub(super) async fn wait_for_invalidations(&self) {
        if let Some(queue) = self.unsent.invalidations.get() {
            queue.wait_until_published().await;
        }
    }

    pub(super) fn has_last_call_failed(&self) -> bool {
        self.breaker.lock().has_last_call_failed()
    }

    /// `is_usable` says whether the cache would read the tier, if the circuit breaker lets it.
    pub(super) fn status(&self, is_usable: bool, waiting_invalidations: u64) -> TierStatus {
        let breaker = self.breaker.lock();
        let available = is_usable && !breaker.is_open();
        let openings = breaker.openings();
        drop(breaker);
        let last_error = self.last_error.lock().as_ref().map(|(error, _)| with_causes(error));
        self.counts.status(&*self.config.tier, available, waiting_invalidations, last_error, openings)
    }

    /// What the tier cannot do, and its last error unless its problems say more or it has recovered.
    pub(super) fn limitations(&self, engine: &Engine) -> Vec<String> {
        let mut all = Vec::new();
        let is_failing = self.has_last_call_failed();
        if self.config.tier.problems().is_empty()
            && let Some((error, at)) = &*self.last_error.lock()
            && (is_failing || engine.now() < at.plus(QUIET))
        {
            all.push(with_causes(error));
        }
        all.extend(self.config.tier.limitations());
        all
    }
}

/// An error and its causes in one line.
fn with_causes(error: &Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(inner) = cause {
        text = format!("{text}: {inner}");
        cause = inner.source();
    }
    text
}
