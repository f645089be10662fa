//! What it means for later decisions if a load fails, is cancelled, or loses its caller.
//!
//! Only the caller of a failed load gets its error, and the waiters keep waiting, in these cases:
//!
//! - A hedge fails, while an older load still has its caller and is neither outdated nor 30 s old. That load
//!   may hold the last connection. So no hedge starts until it is eight times as old, and waiters with a
//!   stale value take that value.
//! - It is the first failure among a load and its hedges since waiters last got an outcome. If the first load
//!   has failed, and there is a stale value but no `stale_if`, no hedge starts for twice the delay of the
//!   first hedge.
//! - The failed load began after a write or a timeout, while the waiters' own load still runs.
//!
//! With `stale_on_error`, two loads in a row that lose their callers count as a failure. The key must have
//! had no answer for a second, for twice the usual time, and for twice the time of its own last load. A
//! cancelled load counts only if it has run for the usual time, and as long as its key's last load, so
//! callers with a shorter deadline reveal no hang. If that last load was over eight times as quick as the
//! usual time, eight times its duration suffices, and at least 1 s.

use super::{Driver, LEAST, LEAST_IF_CALLER_LEFT, Load, MUCH_LONGER, SECOND, much_longer_than, poll_delay};
use crate::base::time::clock::Tick;
use crate::entry::GivenUp;

/// Up to this many waiters of a cancelled load are all woken at once, which costs less than an alarm.
const FEW_WAITERS: u64 = 8;

/// How long a load must outlive its caller to count towards a pile-up.
pub(in crate::engine::claims) const LINGER: u64 = 10 * SECOND;

/// Which waiter is woken to replace a cancelled load.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::engine::claims) enum Heir {
    Oldest,
    Youngest,
}

/// If callers have a deadline, the youngest waiter has the most time left. But one that has outlasted the
/// cancelled call is more patient, and must not starve. `oldest_call` is when the oldest waiter was called.
pub(in crate::engine::claims) fn heir(cancelled: &Load, oldest_call: Tick) -> Heir {
    if oldest_call < cancelled.called_at { Heir::Oldest } else { Heir::Youngest }
}

/// How long after a cancellation the `waiters` besides the heir are woken. `None`: at once.
pub(in crate::engine::claims) fn recall_delay(waiters: u64) -> Option<u64> {
    if waiters <= FEW_WAITERS { None } else { Some(poll_delay(waiters)) }
}

/// A load that has failed, and the loads that run beside it.
#[derive(Debug, Clone, Copy)]
pub(in crate::engine::claims) struct Failure {
    pub(in crate::engine::claims) failed: Load,
    /// The oldest load that was too slow for the call of the failed one.
    pub(in crate::engine::claims) older: Option<Load>,
    /// The first hedge that began after the failed load.
    pub(in crate::engine::claims) younger: Option<Load>,
    /// No other one of these loads has failed or was replaced since the waiters last got an outcome.
    pub(in crate::engine::claims) is_first: bool,
    /// The waiters can get a copy of the error.
    pub(in crate::engine::claims) is_shared: bool,
    /// If all loads fail, the waiters get a stale value.
    pub(in crate::engine::claims) ends_in_stale: bool,
}

/// `Some` if the waiters are spared a `failure` and wait for another load, with the new `quiet_until`.
pub(in crate::engine::claims) fn hold_back(failure: &Failure, wait_timeout: u64, now: Tick) -> Option<Tick> {
    let Failure { failed, older, younger, is_first, is_shared, ends_in_stale } = *failure;
    if let Some(older) = older {
        let awaited_until = older.began.plus(wait_timeout);
        if older.driver != Driver::CallerLeft && now < awaited_until {
            // The older load may have the last connection, so more loads would fail too.
            let much_older = older.began.plus(now.nanos_since(older.began).saturating_mul(MUCH_LONGER));
            return Some(much_older.min(awaited_until));
        }
        // One failure may be chance, and two are an outage. A call that has left the line fails alone.
        return if is_first || !failed.is_hedge { Some(Tick::ALWAYS) } else { None };
    }
    let younger = younger?;
    // The load may have sat on a dead connection. But callers that need an error of their own would wait for
    // three failures in a row, so they hope only for a turn, and not for a hedge.
    let hopes = is_shared || now >= failed.began.plus(wait_timeout);
    // If the source is down, the younger load fails as much later as it began. It gets twice that time,
    // unless the waiters would then fail: the source may be back, and only a new load would find that out.
    let lag = younger.began.nanos_since(failed.began);
    let quiet_until = if ends_in_stale { now.plus(lag.saturating_mul(2)) } else { Tick::ALWAYS };
    if is_first && hopes { Some(quiet_until) } else { None }
}

/// What is known of a source after the caller of `load` has given up `now`. `None` if that shows nothing.
///
/// If a source hangs and its callers have deadlines, no load ever fails. So loads that are given up in a row
/// count as a failure, once a healthy source would have answered. `pause` is the back-off after a failure.
pub(in crate::engine::claims) fn give_up(
    before: GivenUp,
    load: &Load,
    usual: u64,
    pause: u64,
    now: Tick,
) -> Option<GivenUp> {
    // A load that goes on ends the row with its answer. A cancelled load never answers, so it counts only if
    // it was late.
    let is_cancelled = load.driver != Driver::CallerLeft;
    if is_cancelled && now < load.began.plus(late_after(usual, before.answered_in)) {
        return None;
    }
    let in_time = usual.max(before.answered_in).saturating_mul(2).max(LEAST);
    let is_in_a_row = load.began < before.until;
    let since = if is_in_a_row { before.since.min(load.began) } else { load.began };
    let hangs = is_in_a_row && now >= since.plus(in_time);
    Some(GivenUp { since, until: now.plus(pause).plus(in_time), hangs, ..before })
}

/// How long a healthy source may need for a key whose last load has `answered_in` this time. 0 is unknown.
///
/// A multiple of the usual time would exceed ordinary deadlines, and hide real hangs. So would the usual time
/// itself after a slow warm-up, which is why a quick key has a limit of its own.
fn late_after(usual: u64, answered_in: u64) -> u64 {
    match (usual, answered_in) {
        (0, 0) => LEAST_IF_CALLER_LEFT,
        (_, 0) => usual,
        _ => usual.clamp(answered_in, much_longer_than(answered_in)),
    }
}

/// Whether [`give_up`] must know that the load of an entry `took` this long. Most entries are spared the
/// memory for that.
pub(in crate::engine::claims) fn is_unusual_answer(took: u64, usual: u64) -> bool {
    // This load has already raised the usual time, to at most its double.
    let is_slow = took > usual || (took == usual && took > LEAST_IF_CALLER_LEFT);
    is_slow || much_longer_than(took) < usual
}

/// From when a `load` that has lost its caller `now` counts towards a pile-up. `None` for a refresh, and if
/// the caller has left within the `usual` time, as a prefetch does.
pub(in crate::engine::claims) fn lingers_at(load: &Load, usual: u64, now: Tick) -> Option<Tick> {
    let expected = usual.max(LEAST_IF_CALLER_LEFT);
    let has_given_up = load.driver == Driver::CallerLeft && now >= load.called_at.plus(expected);
    let overdue_at = load.began.plus(much_longer_than(usual));
    if has_given_up { Some(overdue_at.max(now.plus(LINGER))) } else { None }
}
