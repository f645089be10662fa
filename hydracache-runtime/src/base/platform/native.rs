//! A platform with an operating system. `browser.rs` explains the items.

pub(crate) use std::env::vars_os as variables;
pub(crate) use std::marker::Send as MaybeSend;
pub(crate) use std::time::Instant;
use std::time::{Duration, SystemTime};

pub(crate) use tokio::runtime::Handle;

#[inline]
pub(crate) fn wall_clock() -> SystemTime {
    SystemTime::now()
}

#[allow(clippy::extra_unused_type_parameters, reason = "only tests pause the time")]
pub(crate) fn now_for<Deadline>() -> Instant {
    // A `TypeId` would exclude deadlines that borrow.
    #[cfg(feature = "test-util")]
    if std::any::type_name::<Deadline>() == std::any::type_name::<tokio::time::Instant>() {
        return tokio::time::Instant::now().into_std();
    }
    Instant::now()
}

pub(crate) type Sendable<T> = T;

/// A macro, because a function would be compiled for each cached function.
macro_rules! sendable {
    ($value:expr) => {
        $value
    };
}
pub(crate) use sendable;

/// There is no event loop here. The type has no values, so the compiler removes the code that uses one.
#[derive(Clone, Copy)]
pub(crate) enum EventLoop {}

#[cfg_attr(hydracache_shuttle, allow(dead_code, reason = "a model has its own `block_on`"))]
impl EventLoop {
    #[inline]
    pub(crate) const fn current() -> Option<Self> {
        None
    }

    pub(crate) fn spawn(self, _: impl Future<Output = ()> + 'static) {
        match self {}
    }

    pub(crate) fn alarm(self, _: Duration, _: impl FnOnce() + 'static) -> fn() {
        match self {}
    }

    pub(crate) fn in_background(self, _: Duration, _: impl FnOnce() + 'static) {
        match self {}
    }

    pub(crate) fn block_on<F: Future>(self, _: F) -> F::Output {
        match self {}
    }

    pub(crate) fn is_blocked(self) -> bool {
        match self {}
    }

    pub(crate) fn seconds_suspended(self) -> u64 {
        match self {}
    }

    pub(crate) fn secret(self) -> u128 {
        match self {}
    }
}
