//! [`EntrySettings`]: the options of a call, completed by the defaults of its cache.

use std::sync::LazyLock;
use std::time::Duration;

use super::EntryMaker;
use super::validation::{check_idle, check_jitter, check_lag, check_ttl, lifetimes_without_value};
use crate::base::error::Error;
use crate::base::sync::fork::process_id;
use crate::entry::database::Database;
use crate::entry::load_policy::nanos;
use crate::entry::options::{Absent, CacheOptions, NONE_TTL, Ttl};
use crate::lease::random_number;

/// Default weight of an outcome without a value, such as a cached error, in bytes.
const NO_VALUE_WEIGHT: u32 = 64;

/// Validated settings of an entry.
#[derive(Debug, Clone, Copy, Default)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent settings")]
pub(crate) struct EntrySettings {
    pub(crate) ttl: Option<Duration>,
    pub(crate) idle: Option<Duration>,
    pub(crate) jitter: u8,
    /// Makes the jitter differ between processes.
    pub(crate) jitter_seed: u32,
    pub(crate) absent: Absent,
    /// How long a failed load is cached. `None`: not at all.
    pub(crate) errors: Option<Duration>,
    /// How long the source may lag, in nanoseconds; 0 if it does not.
    pub(crate) lag: u64,
    pub(crate) database: Option<Database>,
    pub(crate) weight: Option<u32>,
    pub(crate) version: u32,
    /// The value of a load stays in the second tier.
    pub(crate) tier_only: bool,
    pub(crate) independent: bool,
    pub(crate) inherits: Inherits,
    /// The value may choose its time to live, as by a `ttl` closure.
    pub(crate) may_get_ttl_of_value: bool,
    /// A `ttl` closure has returned `ttl`, so its end is a deadline.
    pub(crate) is_ttl_of_value: bool,
}

impl EntrySettings {
    /// Whether a value would expire at once. It is not stored then, not even as a stale value.
    #[inline]
    pub(crate) fn stores_nothing(&self) -> bool {
        self.ttl == Some(Duration::ZERO) || self.idle == Some(Duration::ZERO)
    }

    /// Whether each outcome of the load expires with the values that its loader reads.
    pub(crate) fn surely_inherits(&self) -> bool {
        match self.inherits {
            Inherits::All => true,
            Inherits::WithoutTtl => self.errors.is_none() && !self.may_get_ttl_of_value,
            Inherits::Nothing | Inherits::Deadlines => false,
        }
    }

    /// The settings for the entry of an error, which never lives for ever. Like an explicit `ttl`, an
    /// explicit `errors` inherits only deadlines. Any other error lives no longer than what its loader has
    /// read.
    pub(crate) fn after_failure(self) -> Self {
        let ttl = self.errors.or(self.ttl).or(Some(NONE_TTL));
        let inherits = match self.inherits {
            chosen @ (Inherits::Nothing | Inherits::All) => chosen,
            _ if self.errors.is_some() => Inherits::Deadlines,
            _ => Inherits::All,
        };
        Self { ttl, inherits, weight: self.weight.or(Some(NO_VALUE_WEIGHT)), ..self }
    }

    /// Lets the time to live count from the end of a load that `took` this long. Jitter takes no more than
    /// before.
    pub(crate) fn starting_after(self, took: Duration) -> Self {
        let Some(own) = self.ttl else { return self };
        let ttl = own.saturating_add(took);
        let jitter = u128::from(self.jitter) * own.as_nanos() / ttl.as_nanos().max(1);
        Self { ttl: Some(ttl), jitter: u8::try_from(jitter).unwrap_or(0), ..self }
    }

    /// The settings for the entry of an absence: those of an error, with the time to live of a `None`.
    pub(crate) fn after_absence(self) -> Self {
        let inherits = if self.inherits == Inherits::Nothing { Inherits::Nothing } else { Inherits::All };
        let of_none = self.of_none();
        Self { ttl: of_none.ttl, is_ttl_of_value: of_none.is_ttl_of_value, inherits, ..self.after_failure() }
    }

    /// The settings for the entry of a `None`.
    ///
    /// If that is skipped, a new row need not invalidate anything. So it has a deadline at once, which
    /// whatever is computed from it inherits.
    pub(crate) fn of_none(self) -> Self {
        if self.absent == Absent::Skipped && !self.stores_nothing() {
            Self { ttl: Some(Duration::ZERO), is_ttl_of_value: true, ..self }
        } else {
            Self { ttl: self.absent.ttl(self.ttl), ..self }
        }
    }
}

/// Which expiries an entry takes from the values that its loader has read.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Inherits {
    Nothing,
    /// Only those that come from a `ttl` closure. A plain duration states a tolerance, so those add up.
    #[default]
    Deadlines,
    /// All, unless its value gives it a time to live. For a call that declares none, whatever the defaults
    /// are.
    WithoutTtl,
    All,
}

impl EntryMaker<'_> {
    /// Validates options, and fills their gaps with the defaults of the cache.
    #[allow(clippy::inline_always, reason = "each miss calls it")]
    #[inline(always)]
    pub(crate) fn settings(self, options: &CacheOptions, version: u32) -> Result<EntrySettings, Error> {
        let jitter = options.jitter.map_or(Ok(self.engine.config.jitter), check_jitter)?;
        // Only the system clock gets random jitter, so tests with a manual clock are repeatable.
        let is_random = jitter != 0 && self.engine.config.system_clock.is_some();
        let (absent, errors) = lifetimes_without_value(options)?;
        Ok(EntrySettings {
            ttl: self.resolve_ttl(options.ttl)?,
            idle: options
                .idle
                .map_or(Ok(self.engine.config.time_to_idle), |idle| check_idle(idle).map(Some))?,
            jitter,
            jitter_seed: if is_random { seed_of_process() } else { 0 },
            absent,
            errors,
            lag: options.lag.map_or(Ok(0), |lag| check_lag(lag).map(nanos))?,
            database: options.database,
            weight: options.weight,
            version,
            tier_only: options.tier_only,
            independent: options.independent == Some(true),
            may_get_ttl_of_value: false,
            is_ttl_of_value: options.is_ttl_of_value,
            inherits: match (options.inherit_ttl, options.ttl) {
                (Some(true), _) => Inherits::All,
                (Some(false), _) => Inherits::Nothing,
                (None, Ttl::Inherited | Ttl::OfModule(_)) => Inherits::WithoutTtl,
                (None, _) => Inherits::Deadlines,
            },
        })
    }

    /// The time to live that an option means in this cache. `None` if there is no limit.
    #[inline]
    pub(crate) fn resolve_ttl(self, ttl: Ttl) -> Result<Option<Duration>, Error> {
        match ttl {
            Ttl::Inherited => Ok(self.engine.config.default_ttl),
            Ttl::InheritedOr(span) => Ok(self.engine.config.default_ttl.or(Some(span))),
            Ttl::Unlimited => Ok(None),
            Ttl::Limited(span) | Ttl::OfModule(span) => check_ttl(span).map(Some),
        }
    }
}

/// A random number. The child of a `fork` has another one.
#[allow(clippy::cast_possible_truncation, reason = "any part of a random number is random")]
fn seed_of_process() -> u32 {
    static SEED: LazyLock<u32> = LazyLock::new(|| random_number() as u32);
    *SEED ^ process_id()
}
