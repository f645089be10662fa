//! Without the `audit` feature, nothing is checked. A test that asks for the audit must not pass in silence.

#![allow(clippy::unused_self, reason = "the feature needs it")]

mod settings;

use std::panic::Location;
use std::sync::Weak;

pub use self::settings::Audit;
pub(crate) use self::settings::Mode;
use crate::base::sync::Arc;
use crate::engine::{AuditArguments, BulkCheck, Checked, Engine, Function, Intent, Write};
use crate::invalidation::CacheInvalidation;
use crate::key::StoreKey;

pub(crate) mod caches {
    use std::io::{Write as _, stderr};
    use std::sync::Once;

    use super::{Audit, Engine, Mode};
    use crate::problem::{OF_PROCESS, ProblemKind, finding, has_no_log, report};

    /// Refuses the audit, unless it is off, or the builder of the cache has set one before.
    ///
    /// The implicit runtime only logs its problems, so the modes that promise to check each hit panic.
    pub(crate) fn start_audit(engine: &Engine, audit: &Audit) {
        static PRINTED: Once = Once::new();
        let is_first = engine.set_checker(None);
        if !is_first || audit.mode == Mode::Off {
            return;
        }
        let finding = finding!(
            "the audit is switched on, but the program is built without it",
            fix = "enable the `audit` feature of `hydracache`, for tests under `[dev-dependencies]`"
        );
        assert!(matches!(audit.mode, Mode::OneIn(_)), "{finding}");
        report!(OF_PROCESS, ProblemKind::IgnoredSetting, "audit", finding = &finding);
        if has_no_log() {
            // `eprintln!` would panic on a closed pipe.
            PRINTED.call_once(|| _ = writeln!(stderr(), "hydracache: {finding}"));
        }
    }
}

pub(crate) mod process {
    use std::sync::{Arc, OnceLock};

    #[inline]
    pub(crate) fn is_used() -> bool {
        false
    }

    #[inline]
    pub(crate) fn record_write(_: &super::Location<'_>) {}

    pub(crate) fn take_alarms_of(_: Option<&Arc<OnceLock<String>>>) -> Option<String> {
        None
    }
}

/// No way to compare values exists.
#[derive(Debug, Clone, Copy)]
pub enum Compare {}

pub(crate) fn told_only(compare: Compare) -> AuditArguments {
    match compare {}
}

#[derive(Debug, Default)]
pub(crate) struct OpenWrite {}

impl OpenWrite {
    #[inline]
    pub(crate) fn begin<'a>(
        _: Option<&Location<'_>>,
        _: impl Iterator<Item = (&'a Arc<Engine>, &'a CacheInvalidation)>,
    ) -> Self {
        Self {}
    }

    #[inline]
    pub(crate) fn add(&self, _: impl FnOnce() -> (Arc<Write>, Vec<Weak<Engine>>)) {}
}

pub(crate) fn open_intent(engine: &Arc<Engine>, key: StoreKey) -> Intent {
    engine.writer().open_intent(key, None)
}

#[inline]
pub(crate) fn before_body(_: &dyn Function) {}

pub(crate) fn check_many(_: Vec<(usize, Checked)>) -> Box<dyn BulkCheck> {
    unreachable!("only a cache with an audit checks answers")
}

#[inline]
pub(crate) async fn replay_after_write() {}

#[inline]
pub(crate) fn replay_after_write_blocking() {}

#[doc(hidden)]
#[macro_export]
macro_rules! __if_audit {
    ({ $($with:tt)* } { $($without:tt)* }) => { $($without)* };
}
