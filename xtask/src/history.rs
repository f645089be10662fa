//! Whether the checks that compare with the previous release can run. A shallow clone lacks that commit.

use crate::release;

/// If this variable is set, a clone without that commit fails the test command.
const REQUIRED: &str = "HYDRACACHE_TEST_HISTORY";

/// Without the history, this fails in CI. Elsewhere it warns that `checks` are left out.
pub(crate) fn is_available_for(checks: &str) -> anyhow::Result<bool> {
    match release::ensure_history() {
        Ok(()) => Ok(true),
        Err(error) if std::env::var_os(REQUIRED).is_some() => Err(error),
        Err(error) => {
            eprintln!("warning: {checks} are left out: {error}");
            Ok(false)
        }
    }
}
