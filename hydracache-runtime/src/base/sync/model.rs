//! shuttle's replacements for locks, atomics and the async runtime.

use std::cell::Cell;
use std::future::Future;
use std::sync::PoisonError;
use std::sync::atomic::Ordering;
use std::time::Duration;

use event_listener::EventListener;

pub(crate) use shuttle::future::block_on;
pub(crate) use shuttle::sync::atomic::{AtomicBool, AtomicU64};
pub(crate) use shuttle::thread_local;

/// A step at which the model may switch to another task.
fn step() {
    // Time does not pass in shuttle, so this is a plain scheduling point.
    shuttle::thread::sleep(Duration::ZERO);
}

/// A mutex without poisoning. Locking and unlocking are scheduling points.
#[derive(Debug, Default)]
pub(crate) struct Mutex<T>(shuttle::sync::Mutex<T>);

impl<T> Mutex<T> {
    pub(crate) fn new(value: T) -> Self {
        Self(shuttle::sync::Mutex::new(value))
    }

    pub(crate) fn lock(&self) -> shuttle::sync::MutexGuard<'_, T> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A number that lives longer than one run of a model.
#[derive(Debug)]
pub(crate) struct StaticU64(std::sync::atomic::AtomicU64);

impl StaticU64 {
    pub(crate) const fn new(value: u64) -> Self {
        Self(std::sync::atomic::AtomicU64::new(value))
    }

    pub(crate) fn fetch_add(&self, by: u64, order: Ordering) -> u64 {
        step();
        self.0.fetch_add(by, order)
    }
}

/// An event that tasks wait for. Listening and notifying are scheduling points.
#[derive(Debug)]
pub(crate) struct Event(event_listener::Event);

impl Event {
    pub(crate) const fn new() -> Self {
        Self(event_listener::Event::new())
    }

    pub(crate) fn listen(&self) -> EventListener {
        step();
        self.0.listen()
    }

    pub(crate) fn total_listeners(&self) -> usize {
        self.0.total_listeners()
    }

    pub(crate) fn notify(&self, count: usize) {
        step();
        self.0.notify(count);
    }
}

shuttle::thread_local! {
    static IN_RUNTIME: Cell<bool> = const { Cell::new(false) };
}

/// Runs `work` as if inside a tokio runtime: a load whose caller goes away continues in its own task.
pub(crate) fn in_runtime<R>(work: impl FnOnce() -> R) -> R {
    let before = IN_RUNTIME.with(|it| it.replace(true));
    let result = work();
    IN_RUNTIME.with(|it| it.set(before));
    result
}

/// The handle of the current runtime, like tokio's.
#[derive(Debug)]
pub(crate) struct Handle;

/// The current task is not in a runtime.
#[derive(Debug)]
pub(crate) struct NoRuntime;

impl Handle {
    pub(crate) fn try_current() -> Result<Self, NoRuntime> {
        let in_runtime = IN_RUNTIME.try_with(Cell::get).unwrap_or(false);
        if in_runtime { Ok(Self) } else { Err(NoRuntime) }
    }

    #[allow(clippy::unused_self, reason = "the same signature as tokio's handle")]
    pub(crate) fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        drop(shuttle::future::spawn(async {
            IN_RUNTIME.with(|it| it.set(true));
            task.await;
        }));
    }
}
