//! The time that the cache has saved its callers: that of the avoided loaders, less that of sharing.

use serde::Serialize;

use super::Rows;
use super::subject::Subject;
use super::totals::Totals;
use crate::event::MissReason;
use crate::functions::descriptors::call_site::CallSite;
use crate::insight::numbers::{float, millis, rounded};

#[derive(Debug, Clone, Copy, Default, Serialize)]
pub(crate) struct Savings {
    /// Negative if sharing has taken longer than the avoided loaders would have.
    pub(crate) saved_ms: f64,
    /// The time that callers waited for loaders and for other processes.
    pub(crate) lost_ms: f64,
    /// The part of `lost_ms` in which they waited for other processes.
    sharing_ms: f64,
    /// Calls whose saving is unknown, because only other processes have run their loader.
    untimed_calls: u64,
}

/// The waits of all caches outside cached functions: for the confirmation of a write, and in `catch_up`.
#[derive(Debug, Clone, Copy, Serialize)]
pub(crate) struct WaitsReport {
    writes: u64,
    write_wait_ms: f64,
    catch_ups: u64,
    catch_up_wait_ms: f64,
}

impl Savings {
    pub(crate) fn of(subject: &Subject, recent: &Totals, since_start: &Totals) -> Self {
        let mean = recent_mean_load(recent, since_start);
        let avoided = recent.hits + recent.shared_values;
        let sharing = float(recent.sharing) / merged_keys(subject, since_start);
        // Only other processes have run the loader, so this one does not know how long it takes.
        let is_untimed = since_start.finished_loads == 0 && since_start.shared_values > 0;
        let waited_for_loaders = float(recent.waited.saturating_sub(recent.sharing));
        // The time of calls that bypassed the cache is not measured. It counts as the mean.
        let bypassed = float(recent.missed_because(MissReason::Bypassed)) * mean;
        Self {
            saved_ms: if is_untimed { 0.0 } else { millis(float(avoided) * mean - sharing) },
            lost_ms: millis(waited_for_loaders + sharing + bypassed),
            sharing_ms: millis(sharing),
            untimed_calls: if is_untimed { avoided } else { 0 },
        }
    }

    /// Adds the savings of all rows, and subtracts the waits that belong to none of them.
    pub(crate) fn sum(all: &[Self], waits: WaitsReport) -> Self {
        let sum = |of: fn(&Self) -> f64| all.iter().map(of).sum::<f64>();
        Self {
            saved_ms: rounded(sum(|one| one.saved_ms) - waits.write_wait_ms - waits.catch_up_wait_ms),
            lost_ms: rounded(sum(|one| one.lost_ms) + waits.catch_up_wait_ms),
            sharing_ms: rounded(sum(|one| one.sharing_ms)),
            untimed_calls: all.iter().map(|one| one.untimed_calls).sum(),
        }
    }
}

impl WaitsReport {
    /// The waits of the last 15 minutes. The row of the direct calls of each cache counts them.
    pub(crate) fn recent(rows: &Rows) -> Self {
        let direct = (0..rows.len()).filter(|at| rows[*at].is_direct());
        let sum = direct.fold(Totals::default(), |sum, at| sum.plus(&rows.span(at).0.totals));
        Self {
            writes: sum.writes,
            write_wait_ms: millis(float(sum.write_wait)),
            catch_ups: sum.catch_ups,
            catch_up_wait_ms: millis(float(sum.catch_up_wait)),
        }
    }
}

/// The mean time of a finished loader, in nanoseconds; 0 without one.
pub(crate) fn mean_load(totals: &Totals) -> f64 {
    float(totals.load_time) / float(totals.finished_loads.max(1))
}

/// The mean time of the recent loaders. If none has finished, that of all loaders since the start.
pub(crate) fn recent_mean_load(recent: &Totals, since_start: &Totals) -> f64 {
    mean_load(if recent.finished_loads > 0 { recent } else { since_start })
}

/// The mean number of calls that `batch` merges into one query; 1 without `batch`.
///
/// Merged calls divide the time of their query. They wait for the second tier together too, so they must also
/// divide that time.
fn merged_keys(subject: &Subject, totals: &Totals) -> f64 {
    let merges = subject.site().is_some_and(CallSite::has_batch);
    if merges { float(totals.bulk_keys.max(1)) / float(totals.bulk_queries.max(1)) } else { 1.0 }
}
