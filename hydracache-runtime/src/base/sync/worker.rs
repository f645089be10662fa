//! What a blocking wait means for the tokio runtime of its thread.
//!
//! A worker of a multi-thread runtime is released, because the load that the caller waits for may need it.
//! `block_in_place` does that. It panics in a `LocalSet` and in a current-thread runtime, so it is called
//! only on a worker.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Wake, Waker};
use std::thread::ThreadId;

use tokio::runtime::{Handle, RuntimeFlavor};

/// This thread, if it runs a current-thread runtime, whose other tasks stand still while it blocks.
pub(crate) fn only_thread_of_runtime() -> Option<ThreadId> {
    let flavor = runtime_of_scheduler()?.runtime_flavor();
    if flavor == RuntimeFlavor::CurrentThread { Some(std::thread::current().id()) } else { None }
}

/// The current runtime, if one of its schedulers runs on this thread. That is not so in `spawn_blocking`, nor
/// in `block_on` of a multi-thread runtime, with or without a `LocalSet`.
///
/// tokio has no stable function for that. But `yield_now` leaves its waker with the scheduler of the thread,
/// and wakes it at once if there is none.
fn runtime_of_scheduler() -> Option<Handle> {
    struct Woken(AtomicBool);
    impl Wake for Woken {
        fn wake(self: Arc<Self>) {
            self.0.store(true, Ordering::Relaxed);
        }
    }
    let runtime = Handle::try_current().ok()?;
    let woken = Arc::new(Woken(AtomicBool::new(false)));
    let waker = Waker::from(Arc::clone(&woken));
    let _ = pin!(tokio::task::yield_now()).poll(&mut Context::from_waker(&waker));
    let has_scheduler = !woken.0.load(Ordering::Relaxed);
    if has_scheduler { Some(runtime) } else { None }
}

#[cfg(not(any(hydracache_shuttle, target_family = "wasm")))]
pub(super) mod release {
    use std::panic::{AssertUnwindSafe, catch_unwind};
    use std::time::Duration;

    use parking::Parker;

    use super::{Handle, RuntimeFlavor, runtime_of_scheduler};
    use crate::base::platform::Instant;

    /// Waits up to this long are cheaper than moving the worker to another thread.
    const SHORT_WAIT: Duration = Duration::from_millis(1);

    /// A runtime that leaves a new task waiting for this long has no free worker.
    const STALLED: Duration = Duration::from_millis(25);

    /// Parks until a wake-up, and meanwhile lets another thread run the tasks of this worker. Returns whether
    /// the wake-up came. A thread that is no worker may return before that, and must wait for the rest.
    pub(in crate::base::sync) fn until_woken(parker: &Parker) -> bool {
        let is_multi_thread =
            Handle::try_current().is_ok_and(|runtime| runtime.runtime_flavor() == RuntimeFlavor::MultiThread);
        if !is_multi_thread {
            return false;
        }
        if is_woken_within(SHORT_WAIT, parker) {
            return true;
        }
        let Some(runtime) = runtime_of_scheduler() else { return false };
        // A task of a current-thread runtime that has entered the handle of a multi-thread one looks like a
        // worker, and `block_in_place` panics there. If that panic cannot be caught, the call is risked only
        // when the runtime has stalled without this thread.
        if cfg!(panic = "abort") && is_woken_while_tasks_run(&runtime, parker) {
            return true;
        }
        let park = || tokio::task::block_in_place(|| parker.park());
        catch_unwind(AssertUnwindSafe(park)).is_ok()
    }

    /// Parks until a wake-up, or until the runtime leaves an empty task waiting because it has no free
    /// worker.
    fn is_woken_while_tasks_run(runtime: &Handle, parker: &Parker) -> bool {
        loop {
            let probe = runtime.spawn(async {});
            if is_woken_within(STALLED, parker) {
                return true;
            }
            if !probe.is_finished() {
                return false;
            }
        }
    }

    /// Parks until a wake-up, but at most for `limit`. A park may end early, so it is repeated.
    fn is_woken_within(limit: Duration, parker: &Parker) -> bool {
        let began = Instant::now();
        while let Some(left) = limit.checked_sub(began.elapsed()) {
            if parker.park_timeout(left) {
                return true;
            }
        }
        false
    }
}

#[cfg(test)]
mod tests {
    use tokio::runtime::Builder;
    use tokio::task::{LocalSet, block_in_place, spawn_blocking, spawn_local};

    use super::*;

    fn has_scheduler() -> bool {
        runtime_of_scheduler().is_some()
    }

    fn is_only_thread_of_runtime() -> bool {
        only_thread_of_runtime().is_some()
    }

    #[test]
    fn only_workers_of_a_multi_thread_runtime_have_a_scheduler() {
        let runtime = Builder::new_multi_thread().worker_threads(1).build().unwrap();
        assert!(!has_scheduler());
        runtime.block_on(async {
            assert!(!has_scheduler());
            assert!(tokio::spawn(async { has_scheduler() && !is_only_thread_of_runtime() }).await.unwrap());
            assert!(!tokio::spawn(async { block_in_place(has_scheduler) }).await.unwrap());
            assert!(!spawn_blocking(has_scheduler).await.unwrap());
        });
        let local = async { spawn_local(async { has_scheduler() }).await.unwrap() };
        assert!(!LocalSet::new().block_on(&runtime, local));
    }

    #[test]
    fn the_thread_of_a_current_thread_runtime_is_recognised() {
        Builder::new_current_thread().build().unwrap().block_on(async {
            assert!(is_only_thread_of_runtime());
            assert!(tokio::spawn(async { is_only_thread_of_runtime() }).await.unwrap());
            assert!(!spawn_blocking(is_only_thread_of_runtime).await.unwrap());
        });
    }
}
