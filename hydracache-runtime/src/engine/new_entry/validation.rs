//! The limits of the durations and the jitter in options.

use std::time::Duration;

use crate::base::error::{Error, ErrorKind};
use crate::base::sync::Arc;
use crate::entry::computed_windows::Windows;
use crate::entry::load_policy::LoadPolicy;
use crate::entry::options::{Absent, CacheOptions};
use crate::entry::refresh_options::RefreshOptions;

/// The longest time to live: 292 years. The clock of a cache counts almost twice as far.
pub(crate) const MAX_TTL: Duration = Duration::from_nanos(u64::MAX / 2);

/// The longest lag. The markers of a second tier live twice as long.
const MAX_LAG: Duration = Duration::from_hours(24);

/// The highest jitter, in percent of the time to live.
const MAX_JITTER: u8 = 50;

/// Validates how long a `None` and an error are cached. A call whose own time to live is zero caches neither.
#[inline]
pub(super) fn lifetimes_without_value(options: &CacheOptions) -> Result<(Absent, Option<Duration>), Error> {
    if options.ttl.is_zero() {
        return Ok((Absent::Skipped, None));
    }
    if let Absent::KeptFor(ttl) = options.absent {
        check_span("the time to live of a `None`", ttl)?;
    }
    if let Some(ttl) = options.errors {
        check_span("the time to live of an error", ttl)?;
    }
    Ok((options.absent, options.errors))
}

/// Validates the windows and timeouts that a call has computed. Returns what its entry must keep of them.
#[inline(never)]
pub(crate) fn check_computed(options: &RefreshOptions) -> Result<Option<Arc<Windows>>, Error> {
    for span in options.durations() {
        check_span("a computed window or timeout", span)?;
    }
    Ok(if options.computes_windows { Some(Arc::new(Windows::of(&LoadPolicy::of(options)))) } else { None })
}

/// Validates a time to live.
#[inline]
pub(crate) fn check_ttl(ttl: Duration) -> Result<Duration, Error> {
    check_span("the time to live", ttl)
}

/// Validates a time to idle.
pub(crate) fn check_idle(idle: Duration) -> Result<Duration, Error> {
    check_span("the time to idle", idle)
}

/// A huge duration is often `(end - now) as u64` for an `end` in the past, which must not mean "for ever". No
/// such cast gives `Duration::MAX`.
#[inline]
fn check_span(what: &str, span: Duration) -> Result<Duration, Error> {
    if span <= MAX_TTL || span == Duration::MAX { Ok(span) } else { Err(too_long(what, span)) }
}

#[cold]
fn too_long(what: &str, span: Duration) -> Error {
    let message = format!("{what} is {span:?}, which is longer than the maximum of 292 years");
    let fix = "look for a negative number that is cast to `u64`; for no limit, use `Duration::MAX`";
    Error::with_fix(ErrorKind::InvalidTtl, &message, fix)
}

/// Validates a jitter in percent.
pub(crate) fn check_jitter(percent: u8) -> Result<u8, Error> {
    if percent <= MAX_JITTER {
        return Ok(percent);
    }
    let message = format!("a jitter of {percent} percent is too high");
    Err(Error::with_fix(ErrorKind::InvalidTtl, &message, &format!("use at most {MAX_JITTER}")))
}

/// Validates a lag.
pub(crate) fn check_lag(lag: Duration) -> Result<Duration, Error> {
    if lag <= MAX_LAG {
        return Ok(lag);
    }
    let what = format!("a `lag` of {lag:?} is longer than the maximum of 24 hours");
    Err(Error::with_fix(ErrorKind::InvalidTtl, &what, "use a `ttl` for a source that is so far behind"))
}
