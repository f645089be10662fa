//! Which audit a cache gets if its builder sets none: that of its test, of the runtime, or of the
//! environment.
//!
//! `coverage.rs` tells which functions and writes the audits of the process have not seen. `memoized.rs`
//! extends an audit to the functions with `#[memoize]`.

#[cfg(feature = "audit")]
pub(crate) mod coverage;
pub(super) mod memoized;

use std::cell::RefCell;
use std::sync::{Arc, LazyLock, OnceLock};

use crate::audit::caches::start_audit;
use crate::audit::{Audit, process};
use crate::engine::Engine;
use crate::functions::config::HydraCacheConfig;

thread_local! {
    /// The audit of the test that runs on this thread.
    static OF_TEST: RefCell<Option<Audit>> = const { RefCell::new(None) };
}

/// Set by `install`, if its configuration has one.
pub(in crate::functions) static OF_PROCESS: OnceLock<Audit> = OnceLock::new();

/// The audit that `HYDRACACHE_AUDIT` or the file of `HYDRACACHE_CONFIG` sets.
static OF_ENVIRONMENT: LazyLock<Option<Audit>> = LazyLock::new(|| {
    let mut problems = Vec::new();
    let audit = HydraCacheConfig::from_environment().audit(&mut problems);
    // The problem is printed, because most tests have no subscriber for logs. They would pass without being
    // audited, and nobody would know.
    for problem in &problems {
        eprintln!("hydracache: the audit is off: {problem}");
    }
    audit
});

/// Gives a cache its audit, unless its builder has set one. `configured` is that of its runtime.
pub(in crate::functions) fn start(engine: &Arc<Engine>, configured: Option<&Audit>) {
    // `try_with` fails only while the thread exits.
    let of_test = OF_TEST.try_with(|audit| audit.borrow().clone()).unwrap_or_default();
    let audit = match configured.or(of_test.as_ref()) {
        Some(audit) => Some(audit),
        // The settings of the process do not reach a standalone cache.
        None if engine.config().is_standalone => None,
        None => OF_PROCESS.get().or(OF_ENVIRONMENT.as_ref()),
    };
    if let Some(audit) = audit {
        start_audit(engine, audit);
    }
    // The cache is asked, because the audit that counts may be that of its builder.
    #[cfg(feature = "audit")]
    if engine.checker().is_some_and(|checker| checker.is_test()) {
        coverage::report_at_exit();
    }
}

/// Runs a test. The caches that it builds on this thread get `audit`, or else that of the environment.
///
/// Panics after the test if the audit has found a mistake.
pub(crate) fn in_test<R>(audit: Option<Audit>, test: impl FnOnce() -> R) -> R {
    let audit = audit.or_else(environment_for_one_test);
    let _restore = RestoreAudit(OF_TEST.replace(audit.clone()));
    memoized::set_in_thread(audit.as_ref());
    let result = test();
    let failure = audit.as_ref().map(|audit| &audit.failure);
    let recorded = failure.and_then(|failure| failure.get().cloned());
    let alarm = process::take_alarms_of(failure);
    if let Some(message) = recorded.or(alarm) {
        panic!("{message}");
    }
    result
}

/// Returns a function that gives another thread the audit of this thread's test: for the caches that it
/// builds, and for its memoized calls.
pub(in crate::functions) fn for_threads_of_test() -> impl Fn() + Send + Sync {
    let audit = OF_TEST.with_borrow(Clone::clone);
    move || {
        OF_TEST.set(audit.clone());
        memoized::set_in_thread(audit.as_ref());
    }
}

/// The audit of the environment with a `failure` of its own, so that a mistake fails only one test.
fn environment_for_one_test() -> Option<Audit> {
    let audit = OF_ENVIRONMENT.clone()?;
    Some(Audit { failure: Arc::default(), ..audit })
}

/// Gives the thread back the audit that it had before a test, also if the test panics.
struct RestoreAudit(Option<Audit>);

impl Drop for RestoreAudit {
    fn drop(&mut self) {
        memoized::set_in_thread(self.0.as_ref());
        let own = OF_TEST.replace(self.0.take());
        // A test that has panicked has not taken its alarms. Left open, they would abort the process at its
        // exit.
        process::take_alarms_of(own.as_ref().map(|audit| &audit.failure));
    }
}
