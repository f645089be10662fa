//! Which audit a cache gets if its builder sets none: that of its test, of the runtime, or of the
//! environment.

pub(crate) mod coverage;

use std::cell::RefCell;
use std::sync::{Arc, LazyLock, OnceLock};

use crate::audit::caches::{auditor, start_audit};
use crate::audit::{Audit, Auditor, process};
use crate::engine::Engine;
use crate::functions::config::HydraCacheConfig;

thread_local! {
    static OF_TEST: RefCell<Option<Audit>> = const { RefCell::new(None) };
}

/// Set by `install`, if its configuration has one.
pub(in crate::functions) static OF_PROCESS: OnceLock<Audit> = OnceLock::new();

static OF_ENVIRONMENT: LazyLock<Option<Audit>> = LazyLock::new(|| {
    let mut problems = Vec::new();
    let audit = HydraCacheConfig::from_environment().audit(&mut problems);
    // Most tests have no subscriber for logs, and would pass without being audited.
    for problem in &problems {
        eprintln!("hydracache: the audit is off: {problem}");
    }
    audit
});

pub(in crate::functions) fn start(engine: &Arc<Engine>, configured: Option<&Audit>) {
    let of_test = OF_TEST.try_with(|audit| audit.borrow().clone()).ok().flatten();
    let of_process =
        || if engine.config().is_standalone { None } else { OF_PROCESS.get().or(OF_ENVIRONMENT.as_ref()) };
    if let Some(audit) = configured.or(of_test.as_ref()).or_else(of_process) {
        start_audit(engine, audit);
    }
    if auditor(engine).is_some_and(Auditor::is_test) {
        coverage::report_at_exit();
    }
}

/// Runs a test. The caches that it builds on this thread get `audit`.
pub(crate) fn in_test<R>(audit: Option<Audit>, test: impl FnOnce() -> R) -> R {
    struct Restore(Option<Audit>);
    impl Drop for Restore {
        fn drop(&mut self) {
            let own = OF_TEST.replace(self.0.take());
            // Those of a test that has panicked.
            process::take_alarms_of(own.as_ref().map(|audit| &audit.failure));
        }
    }
    let audit = audit.or_else(|| Some(Audit { failure: Arc::default(), ..OF_ENVIRONMENT.clone()? }));
    let _restore = Restore(OF_TEST.replace(audit.clone()));
    let result = test();
    let failure = audit.as_ref().map(|audit| &audit.failure);
    if let Some(message) =
        failure.and_then(|failure| failure.get().cloned()).or(process::take_alarms_of(failure))
    {
        panic!("{message}");
    }
    result
}
