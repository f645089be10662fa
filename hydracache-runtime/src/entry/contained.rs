//! A value of the user whose destructor cannot interrupt the cache.
//!
//! The cache drops values in the middle of its work: in an invalidation that it has not published yet, or in
//! the call of another key. Without the cache, that code would not drop them.

use std::ops::Deref;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Holds a value, and turns a panic of its destructor into a log message. The `Option` lets `drop` move the
/// value into `catch_unwind`.
pub(super) struct Contained<T>(Option<T>);

impl<T> Contained<T> {
    pub(super) fn new(value: T) -> Self {
        Self(Some(value))
    }
}

impl<T> Deref for Contained<T> {
    type Target = T;

    #[inline]
    fn deref(&self) -> &T {
        self.0.as_ref().expect("it is taken only by `drop`")
    }
}

impl<T> Drop for Contained<T> {
    fn drop(&mut self) {
        log_panic(&mut || drop(self.0.take()));
    }
}

/// Runs a destructor, and logs its panic. This function is not generic, so that it is compiled once for all
/// types of values.
fn log_panic(destructor: &mut dyn FnMut()) {
    if catch_unwind(AssertUnwindSafe(destructor)).is_err() {
        tracing::error!("a cached value panicked when the cache dropped it");
    }
}
