//! Mistakes that are warnings in production, and fail a test with `#[hydracache::test]`.
//!
//! The test fails at its end. A panic at the mistake could happen in a task whose result nobody checks.

use std::cell::RefCell;
use std::sync::{Arc, OnceLock};

thread_local! {
    static OF_THREAD: RefCell<Option<TestFailure>> = const { RefCell::new(None) };
}

/// The first mistake in a test.
#[derive(Debug, Clone, Default)]
pub(in crate::functions) struct TestFailure(Arc<OnceLock<String>>);

impl TestFailure {
    /// Reports mistakes on this thread to this test.
    pub(in crate::functions) fn enter_thread(&self) {
        OF_THREAD.set(Some(self.clone()));
    }

    /// Finishes the test on this thread, and panics if it had a mistake.
    pub(in crate::functions) fn finish(self) {
        OF_THREAD.set(None);
        if let Some(message) = self.0.get() {
            panic!("{message}");
        }
    }
}

/// Makes the test of this thread fail at its end, if there is one. The test keeps only its first message.
pub(crate) fn report(message: &str) {
    if let Ok(Some(test)) = OF_THREAD.try_with(|test| test.borrow().clone()) {
        test.0.get_or_init(|| message.to_owned());
    }
}
