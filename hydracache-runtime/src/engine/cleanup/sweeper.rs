//! The sweeper: removes expired and invalidated entries, so that their memory is freed even if nobody reads
//! them.
//!
//! One thread serves all caches of the process and holds them weakly. It only visits caches in which an entry
//! may have died. To limit its cost it locks one key at a time, and pauses after each pass for twenty times
//! as long as the pass took, unless the record of invalidated tags is full. Until an entry is removed, the
//! capacity of the cache bounds its memory.
//!
//! Reads do not remove dead entries, because that would need the lock of the key. Writes take bounded
//! steps: when they fill a store (`memory/sampling.rs`), and when tags pile up (`tag_pass.rs`).
//!
//! Removed values are dropped on this thread, and so is a cache whose last handle is dropped during a pass.

use std::panic::AssertUnwindSafe;
use std::sync::Weak;
use std::sync::atomic::AtomicU32;
use std::time::Duration;
use std::{panic, thread};

use super::tag_pass::TagPass;
use crate::base::platform::{EventLoop, Instant};
use crate::base::sync::fork::process_id;
use crate::base::sync::{Arc, AtomicBool, AtomicU64, Ordering, PlainMutex, start_thread};
use crate::base::time::clock::Tick;
use crate::base::time::suspend;
use crate::engine::Engine;
use crate::engine::hiding::report_long_writes;
use crate::key::tag::Fill;
use crate::key::{KeyRef, StoreKey};
use crate::memory::store::Displaced;
use crate::problem::ProblemKind;

/// How often the thread checks for work.
const TICK: Duration = Duration::from_millis(200);

/// How often a timer checks for work in a browser, where each wake-up costs battery.
const TICK_IN_BROWSER: Duration = Duration::from_secs(1);

/// What the sweeper needs to know about a cache.
#[derive(Debug)]
pub(in crate::engine) struct State {
    /// Something was invalidated since the last pass.
    dead: AtomicBool,
    /// When the next entry expires. May be too early if that entry was removed; then a pass finds nothing.
    first_end: AtomicU64,
    paused_until: PlainMutex<Instant>,
    /// The next pass does not wait for the end of the pause.
    is_urgent: std::sync::atomic::AtomicBool,
    /// The pass that writers share while the sweeper is behind.
    shared_pass: PlainMutex<Option<TagPass>>,
}

impl Default for State {
    fn default() -> Self {
        Self {
            dead: AtomicBool::new(false),
            first_end: AtomicU64::new(Tick::NEVER.raw()),
            paused_until: PlainMutex::new(Instant::now()),
            is_urgent: false.into(),
            shared_pass: PlainMutex::default(),
        }
    }
}

impl State {
    pub(in crate::engine) fn record_dead(&self) {
        continue_after_fork();
        self.dead.store(true, Ordering::Release);
    }

    /// Asks for a pass now.
    pub(in crate::engine) fn hurry(&self) {
        // Only the first writer wakes the thread, so the others take no lock.
        let was_urgent = self.is_urgent.swap(true, Ordering::AcqRel);
        if !was_urgent {
            wake();
        }
    }

    /// Records when an entry expires. Loads the value before writing it, so that concurrent writers rarely
    /// compete for the cache line.
    pub(in crate::engine) fn record_expiring(&self, end: Tick) {
        continue_after_fork();
        if end.raw() < self.first_end.load(Ordering::Relaxed) {
            self.first_end.fetch_min(end.raw(), Ordering::Release);
        }
    }

    /// Whether an entry may have died. The clock is read only if some entry expires.
    fn is_due(&self, now: impl FnOnce() -> Tick) -> bool {
        if self.dead.load(Ordering::Relaxed) {
            return true;
        }
        let first_end = Tick::from_raw(self.first_end.load(Ordering::Relaxed));
        first_end != Tick::NEVER && first_end <= now()
    }
}

/// Removes the dead entries of one cache.
#[derive(Clone, Copy)]
pub(crate) struct Sweeper<'a> {
    pub(in crate::engine) engine: &'a Engine,
}

impl Sweeper<'_> {
    /// Removes all dead entries and unused versions. Returns the number of removed entries. O(entries +
    /// tags).
    pub(crate) fn sweep(self) -> u64 {
        self.engine.delayer().send_due();
        report_long_writes(self.engine);
        // Reset before the pass: what dies during the pass is found by the next one.
        self.engine.sweep.dead.swap(false, Ordering::AcqRel);
        self.engine.sweep.first_end.swap(Tick::NEVER.raw(), Ordering::AcqRel);
        let now = self.engine.now();
        let mut removed = 0;
        TagPass::begin(self.engine).finish(self.engine, &mut |key, entry| {
            if self.engine.is_kept(entry, now) || (entry.is_spared() && self.engine.validity.is_valid(entry))
            {
                self.engine.sweep.record_expiring(self.engine.kept_until(entry));
            } else {
                let owned: StoreKey = key.to_owned();
                removed += u64::from(self.engine.writer().remove_expired(owned.as_ref(), entry));
            }
        });
        let mut displaced = Displaced::default();
        self.engine.memory.common().collect(&mut displaced);
        self.engine.release(displaced);
        drop(self.engine.memory.hot_caches.take_removed());
        self.engine.validity.prune();
        if let Some(version_table) = self.engine.tracker().known_version_table() {
            version_table.prune();
        }
        removed
    }

    /// After a write of `key`: removes some invalidated entries if its store is full. Call it without a lock.
    #[inline]
    pub(in crate::engine) fn reclaim(self, key: KeyRef<'_>, displaced: &Displaced) {
        if displaced.is_full && self.engine.validity.has_invalidated() {
            self.remove_some_invalid(key);
        }
    }

    /// Call it after the invalidation of a tag that has found no room in the record.
    #[cold]
    pub(in crate::engine) fn relieve_tag_record(self, fill: Fill) {
        self.engine.sweep.hurry();
        self.share_tag_pass(fill);
    }

    fn share_tag_pass(self, fill: Fill) {
        // Nobody waits for this lock, so a step may drop a value under it.
        let Some(mut shared) = self.engine.sweep.shared_pass.try_lock() else { return };
        if fill == Fill::Overflowing && shared.is_none() {
            *shared = Some(TagPass::begin(self.engine));
        }
        let Some(pass) = shared.as_mut() else { return };
        // An entry remembers the answer of `is_valid`, so it needs the record no longer.
        let has_next_step = pass.step(self.engine, &mut |_, entry| _ = self.engine.validity.is_valid(entry));
        if !has_next_step {
            *shared = None;
        }
    }

    #[inline(never)]
    fn remove_some_invalid(self, key: KeyRef<'_>) {
        self.engine.memory.reclaim(key, self.engine.validity.checkpoint(), &|found| {
            if self.engine.validity.is_valid(&found.entry) {
                return false;
            }
            self.engine.writer().remove_expired(found.key(&mut String::new()), &found.entry)
        });
    }
}

/// All caches of the process.
static CACHES: PlainMutex<Vec<Weak<Engine>>> = PlainMutex::new(Vec::new());

/// The process in which the thread runs, or 0. Changed under the lock of [`CACHES`].
static RUNS_IN: AtomicU32 = AtomicU32::new(0);

/// The thread, for those who wake it.
static THREAD: PlainMutex<Option<thread::Thread>> = PlainMutex::new(None);

/// The process in which the caches were built or last used, or 0.
static USED_IN: AtomicU32 = AtomicU32::new(0);

/// Lets the thread look at all caches now.
pub(in crate::engine) fn wake() {
    if let Some(thread) = THREAD.lock().as_ref() {
        thread.unpark();
    }
}

/// All caches of the process, the oldest first.
pub(crate) fn all_engines() -> impl Iterator<Item = Arc<Engine>> {
    let caches = CACHES.lock().clone();
    caches.into_iter().filter_map(|engine| engine.upgrade())
}

/// Registers a cache, and starts the thread after its standby.
pub(in crate::engine) fn watch(engine: &Arc<Engine>) {
    if cfg!(hydracache_shuttle) {
        // Model tests call `sweep` themselves. shuttle cannot schedule a thread of `std`.
        return;
    }
    continue_after_fork();
    engine.reporter().follow_log_level();
    CACHES.lock().push(Arc::downgrade(engine));
    USED_IN.store(process_id(), Ordering::Relaxed);
    engine.config.standby.afterwards(start);
}

/// Starts the sweeper unless it runs in this process.
fn start() {
    // The sweeper decides to end under this lock, so a new cache is either seen by it or starts another one.
    let _caches = CACHES.lock();
    let ran_in = RUNS_IN.swap(process_id(), Ordering::Relaxed);
    if ran_in == process_id() {
        return;
    }
    if let Some(event_loop) = EventLoop::current() {
        run_on(event_loop);
    } else if let Err(error) = start_thread("hydracache-sweeper", run) {
        RUNS_IN.store(0, Ordering::Relaxed);
        tracing::warn!(%error, "the sweeper thread could not be started; dead entries stay until they are evicted");
    }
}

/// In the child of a `fork`: starts the thread again, and switches off the caches whose connections stayed in
/// the parent.
#[inline]
fn continue_after_fork() {
    let used_in = USED_IN.load(Ordering::Relaxed);
    if used_in != 0 && used_in != process_id() {
        restart_after_fork();
    }
}

#[cold]
fn restart_after_fork() {
    // The list is taken first: once `USED_IN` has changed, another thread may add a cache of the child.
    let inherited = all_engines();
    let used_in = USED_IN.swap(process_id(), Ordering::Relaxed);
    if used_in == process_id() {
        // Another thread of the child has come first.
        return;
    }
    start();
    for engine in inherited.filter(|engine| engine.has_bus()) {
        engine.writer().switch_off();
        let why = "its bus or second tier does not survive a fork";
        if let Some(problem) = engine.reporter().problems().add(ProblemKind::Forked, "", &why) {
            tracing::error!(cache = engine.config.name, "{problem}");
        }
    }
}

fn run() {
    *THREAD.lock() = Some(thread::current());
    loop {
        thread::park_timeout(TICK);
        if !visit_all() {
            return;
        }
    }
}

fn run_on(event_loop: EventLoop) {
    event_loop.in_background(TICK_IN_BROWSER, move || {
        if visit_all() {
            run_on(event_loop);
        }
    });
}

/// Returns `false` if no cache is left. Then the sweeper must end.
fn visit_all() -> bool {
    suspend::measure();
    {
        let mut caches = CACHES.lock();
        caches.retain(|engine| engine.strong_count() > 0);
        if caches.is_empty() {
            RUNS_IN.store(0, Ordering::Relaxed);
            return false;
        }
    }
    for engine in all_engines() {
        // A store or a clock of the user may panic. The thread must survive that, because it serves other
        // caches too.
        if panic::catch_unwind(AssertUnwindSafe(|| visit(engine))).is_err() {
            tracing::error!("the removal of expired values panicked");
        }
    }
    true
}

/// Sweeps one cache if entries may have died and its pause is over.
fn visit(engine: Arc<Engine>) {
    engine.reporter().follow_log_level();
    engine.delayer().send_due();
    report_long_writes(&engine);
    if let Some(remote) = engine.remote() {
        remote.tick();
    }
    if let Some(checker) = engine.checker() {
        checker.tick(&engine);
    }
    drop(engine.memory.hot_caches.take_removed());
    let state = &engine.sweep;
    let began = Instant::now();
    let was_hurried = state.is_urgent.swap(false, Ordering::AcqRel);
    // The writers may have emptied the record of tags by themselves meanwhile.
    let is_urgent = was_hurried && engine.validity.tags.is_full();
    if is_urgent || (state.is_due(|| engine.now()) && *state.paused_until.lock() <= began) {
        engine.sweeper().sweep();
        // So the sweeper spends at most a twentieth of a core on one cache, unless a pass is urgent.
        *state.paused_until.lock() = Instant::now() + 20 * began.elapsed();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{CacheOptions, HydraCache};

    #[test]
    fn a_pass_is_due_after_an_invalidation_or_when_the_first_entry_has_expired() {
        let state = State::default();
        let at = |raw| move || Tick::from_raw(raw);
        assert!(!state.is_due(|| unreachable!("without expiring entries the clock is not read")));
        state.record_expiring(Tick::from_raw(50));
        state.record_expiring(Tick::from_raw(90));
        state.record_expiring(Tick::NEVER);
        assert!(!state.is_due(at(49)));
        assert!(state.is_due(at(50)));
        let state = State::default();
        state.record_dead();
        assert!(state.is_due(at(0)));
    }

    #[test]
    fn writers_empty_an_overflowing_record_in_small_steps() {
        let cache = HydraCache::local().build();
        let engine = &cache.engine;
        (0..3_200)
            .for_each(|n| cache.put(n.to_string(), n, CacheOptions::new().tag(format!("row:{n}"))).fire());
        // The sweeper hears of none of this.
        let overflows = |n: u32| engine.validity.invalidate_tag(&format!("row:{n}")) == Fill::Overflowing;
        assert!((3_000..1_000_000).any(overflows));
        let steps = (0..1_000).take_while(|_| engine.validity.tags.is_full());
        let steps =
            steps.map(|_| engine.sweeper().share_tag_pass(Fill::Overflowing)).fold(0, |count, ()| count + 1);
        assert!((100..1_000).contains(&steps), "{steps} steps");
        let left: Vec<i32> = (0..3_200).filter_map(|n| cache.peek(n.to_string()).unwrap()).collect();
        assert_eq!(left, (0..3_000).collect::<Vec<_>>());
    }
}
