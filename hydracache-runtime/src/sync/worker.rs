//! A blocking caller that waits on a worker of tokio lets the worker go. The load that it waits for may need
//! it.
//!
//! `block_in_place` does that, but panics in a `LocalSet`, and tokio does not say where a task runs. So it is
//! called only if the thread has the name of a worker, or if the runtime has stopped running tasks.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::thread;
use std::time::{Duration, Instant};

use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::task;

/// Waits up to this long are cheaper than moving the worker to another thread.
const SHORT_WAIT: Duration = Duration::from_millis(1);

/// A runtime that leaves a new task waiting for this long has no free worker.
const STALLED: Duration = Duration::from_millis(25);

thread_local! {
    /// tokio has refused `block_in_place` on this thread.
    static IS_REFUSED: Cell<bool> = const { Cell::new(false) };
}

/// Parks without the worker until `is_woken`. Returns at once on a thread that has no worker.
pub(super) fn release_until(is_woken: &dyn Fn() -> bool) {
    let Ok(runtime) = Handle::try_current() else { return };
    let thread = thread::current();
    let may_be_worker = runtime.runtime_flavor() == RuntimeFlavor::MultiThread && task::try_id().is_some();
    if !may_be_worker || thread.name() == Some("main") || IS_REFUSED.get() {
        return;
    }
    park_for(SHORT_WAIT, is_woken);
    // Threads of `spawn_blocking` have such a name too, and can run a `LocalSet`.
    if cfg!(panic = "abort") || !thread.name().is_some_and(|name| name.starts_with("tokio-")) {
        park_while_tasks_run(&runtime, is_woken);
    }
    if !is_woken() {
        let park = || task::block_in_place(|| park_for(Duration::MAX, is_woken));
        IS_REFUSED.set(catch_unwind(AssertUnwindSafe(park)).is_err());
    }
}

fn park_while_tasks_run(runtime: &Handle, is_woken: &dyn Fn() -> bool) {
    while !is_woken() {
        let probe = runtime.spawn(async {});
        park_for(STALLED, is_woken);
        if !probe.is_finished() {
            return;
        }
    }
}

fn park_for(limit: Duration, is_woken: &dyn Fn() -> bool) {
    let began = Instant::now();
    while let Some(left) = limit.checked_sub(began.elapsed()).filter(|_| !is_woken()) {
        thread::park_timeout(left);
    }
}
