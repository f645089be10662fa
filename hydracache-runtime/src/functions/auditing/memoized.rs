//! Passes the audit of a test or of the configuration on to the functions with `#[memoize]`.
//!
//! They have only the test mode, and read `HYDRACACHE_AUDIT` by themselves.

use std::io::{Write as _, stderr};
use std::sync::Once;

use hydracache_memoize::__memoize::{on_audit_failure, set_audit_of_process, set_audit_of_thread, sites};

use crate::audit::{Audit, Mode};
use crate::functions::checks::test_failure;

pub(in crate::functions) fn start_in_process(audit: &Audit) {
    set_audit_of_process(prepare(audit));
}

/// `None` leaves the choice to the process.
pub(super) fn set_in_thread(audit: Option<&Audit>) {
    set_audit_of_thread(audit.map(prepare));
}

/// Returns whether this audit checks memoized functions.
fn prepare(audit: &Audit) -> bool {
    static PREPARED: Once = Once::new();
    let is_on = audit.mode == Mode::Test;
    if is_on {
        PREPARED.call_once(|| {
            // The call panics too, but perhaps in a task whose result nobody checks.
            on_audit_failure(test_failure::report);
            report_unaudited();
        });
    }
    is_on
}

/// Without this line, `cargo test --release` would pass as if it had checked them.
fn report_unaudited() {
    for name in sites().filter(|site| site.lacks_audit()).map(|site| site.name()) {
        // The test harness would swallow the output of `eprintln!`.
        _ = writeln!(
            stderr(),
            "hydracache: `{name}` is not audited: build it with `debug-assertions`, for example without `--release`"
        );
    }
}
