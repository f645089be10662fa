//! [`Audit`]: how a cache checks its own answers.

use std::str::FromStr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use crate::base::error::{Error, ErrorKind, preview};

/// How a cache checks its own answers: a hit runs the loader anyway, and compares.
///
/// The variable `HYDRACACHE_AUDIT` sets it for all caches, and
/// [`LocalBuilder::audit`](crate::LocalBuilder::audit) for one. By default it is off. It needs the `audit`
/// feature.
///
/// ```
/// # mod hydracache { pub use {hydracache_runtime as audit, hydracache_runtime::*}; }
/// use hydracache::HydraCache;
/// use hydracache::audit::Audit;
///
/// let cache = HydraCache::local().audit(Audit::one_in(1_000)).build();
/// assert_eq!(cache.audit_report().map(|report| report.outdated), Some(0));
/// let same: Audit = "0.1%".parse()?;
/// # Ok::<(), hydracache_runtime::Error>(())
/// ```
#[derive(Debug, Clone, Default)]
#[must_use = "pass it to `LocalBuilder::audit`"]
pub struct Audit {
    pub(crate) mode: Mode,
    pub(crate) grace: Option<Duration>,
    pub(crate) max_age: Option<Duration>,
    pub(crate) only_hits: bool,
    /// The first message with which a call has panicked. The test may not see the panic of a task.
    pub(crate) failure: Arc<OnceLock<String>>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Mode {
    #[default]
    Off,
    Test,
    DryRun,
    OneIn(u32),
}

impl Audit {
    /// Checks nothing, whatever `HYDRACACHE_AUDIT` says. For tests that count loads.
    pub fn off() -> Self {
        Self::default()
    }

    /// Checks every hit. The call returns the cached value, or panics if that is outdated. After an annotated
    /// write it also checks the entries that the test has cached.
    pub fn test() -> Self {
        Self { mode: Mode::Test, ..Self::default() }
    }

    /// Every call runs its loader and returns that result. The cache only counts what it would have answered.
    pub fn dry_run() -> Self {
        Self { mode: Mode::DryRun, ..Self::default() }
    }

    /// Checks one in this many hits, and at most five a second for each function. 0 checks none.
    pub fn one_in(hits: u32) -> Self {
        Self { mode: if hits == 0 { Mode::Off } else { Mode::OneIn(hits) }, ..Self::default() }
    }

    /// How long an invalidation may be on its way that the cache cannot expect: a manual one, or one of
    /// another process. An annotated write may take any time.
    ///
    /// Default: 1 second, or none in a test whose cache has a clock of its own.
    pub fn grace(self, period: Duration) -> Self {
        Self { grace: Some(period), ..self }
    }

    /// In a test: accepts outdated values up to this age, and no older ones.
    ///
    /// By default a value is accepted if nothing but its time to live protects it.
    pub fn max_age(self, age: Duration) -> Self {
        Self { max_age: Some(age), ..self }
    }

    /// In a test: whether each annotated write is followed by a check of the cached entries. Default: `true`.
    ///
    /// These checks keep copies of the arguments of each call.
    pub fn after_writes(self, checks: bool) -> Self {
        Self { only_hits: !checks, ..self }
    }
}

/// Reads `off`, `test`, `test-hits` (without checks after writes), `dry-run`, or a percentage of the hits
/// such as `0.1%`.
impl FromStr for Audit {
    type Err = Error;

    #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the share is checked")]
    fn from_str(text: &str) -> Result<Self, Error> {
        let word = text.trim().to_ascii_lowercase().replace(['-', '_', ' '], "");
        let percent = text
            .trim()
            .strip_suffix('%')
            .and_then(|number| number.trim().replace(',', ".").parse::<f64>().ok());
        match (word.as_str(), percent) {
            ("off" | "false" | "no" | "0", _) | (_, Some(0.0)) => Ok(Self::off()),
            ("test", _) => Ok(Self::test()),
            ("testhits", _) => Ok(Self::test().after_writes(false)),
            ("dryrun", _) => Ok(Self::dry_run()),
            (_, Some(percent @ 0.0..=100.0)) => Ok(Self::one_in((100.0 / percent).round() as u32)),
            _ => {
                let fix = "use `off`, `test`, `test-hits`, `dry-run`, or a share of the hits such as `0.1%`";
                let what = format!("`{}` is no kind of audit", preview(text));
                Err(Error::with_fix(ErrorKind::Configuration, &what, fix))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn modes_are_read_as_people_write_them() {
        let read = |text: &str| text.parse::<Audit>().map(|audit| audit.mode).ok();
        assert_eq!(
            ["Test", "DRY_RUN", "dry-run", "False", "0%"].map(read),
            [Mode::Test, Mode::DryRun, Mode::DryRun, Mode::Off, Mode::Off].map(Some)
        );
        assert_eq!(["0.1%", " 0,5 % ", "100%"].map(read), [1_000, 200, 1].map(Mode::OneIn).map(Some));
        assert_eq!(["0.1", "-1%", "101%", "NaN%", "true", ""].map(read), [None; 6]);
    }
}
