//! [`EntrySpec`]: what is known of a new entry besides its value, and when that entry expires.

use std::time::Duration;

use super::settings::{EntrySettings, Inherits};
use crate::base::sync::Arc;
use crate::base::time::clock::Tick;
use crate::dependency::Dependencies;
use crate::entry::computed_windows::Windows;
use crate::entry::load_policy::{Pause, Times, nanos};
use crate::entry::validity::ReadStamp;
use crate::key::tag::EntryTags;
use crate::lease::{CopyUse, SeenMarkers};

/// A validated description of an entry: its tags and settings.
#[derive(Debug, Clone, Default)]
pub(crate) struct EntrySpec {
    pub(crate) tags: EntryTags,
    pub(crate) settings: EntrySettings,
    /// How long the entry may be used if it is the copy of a value in a second tier.
    pub(crate) copy_use: CopyUse,
    /// Its markers there, if all are known.
    pub(crate) markers: Option<SeenMarkers>,
    pub(crate) dependencies: Option<Arc<Dependencies>>,
    /// Set if a source that lags may have lacked a change of the entry, see `lag.rs`.
    pub(crate) provisional_until: Option<Tick>,
    /// Set if the `ttl` closure has returned a deadline. A deadline gets no jitter.
    pub(crate) deadline: Option<Tick>,
    /// Set if the windows of the function are expressions.
    pub(crate) windows: Option<Arc<Windows>>,
    /// Set if another process has loaded the value. Boxed, because each miss copies this struct.
    pub(crate) life: Option<Box<Life>>,
}

/// The times of a value that another process has loaded, on the clock of this cache.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Life {
    pub(crate) loaded_at: Tick,
    /// By the settings of that process. Those of the reader may expire it earlier.
    pub(crate) fresh_until: Tick,
    /// The deadline that it has inherited there. [`Tick::NEVER`] for none.
    pub(crate) deadline: Tick,
    /// When this process asked for it.
    pub(crate) read_at: Tick,
    /// `expire` has ended it.
    pub(crate) is_manually_expired: bool,
}

impl EntrySpec {
    /// When the entry was loaded, and when it expires.
    #[inline]
    pub(crate) fn times(&self, read_stamp: ReadStamp) -> Times {
        let settings = &self.settings;
        let (created, limit, jitter) = match &self.life {
            // A value of another process got its jitter there.
            Some(life) => (life.loaded_at, life.fresh_until, 0),
            None => (read_stamp.at, Tick::NEVER, settings.jitter),
        };
        let inherited = match &self.dependencies {
            Some(all) => all.end(self.inherits_durations()),
            None => Tick::NEVER,
        };
        let own = match settings.ttl {
            Some(ttl) => {
                end_of_life(created, ttl, jitter, read_stamp.reading + u64::from(settings.jitter_seed))
            }
            None => Tick::NEVER,
        };
        let deadline = self.deadline.unwrap_or(Tick::NEVER).min(self.inherited_deadline());
        Times { created, fresh_until: own.min(limit).min(inherited).min(deadline), pause: Pause::NONE }
    }

    /// Whether the entry takes the plain durations of the values that its loader has read, besides deadlines.
    #[inline]
    fn inherits_durations(&self) -> bool {
        matches!(self.settings.inherits, Inherits::WithoutTtl | Inherits::All)
    }

    /// The time to idle in nanoseconds, or 0 for none.
    ///
    /// That of an inner value is inherited as a time to idle, and not as an expiry. Without this entry, each
    /// of its hits would have kept the inner value alive.
    #[inline]
    pub(super) fn idle(&self) -> u64 {
        let own = self.settings.idle.map(nanos);
        match &self.dependencies {
            Some(all) if all.idle != u64::MAX && self.inherits_durations() => {
                all.idle.min(own.unwrap_or(u64::MAX))
            }
            _ => own.unwrap_or(0),
        }
    }

    /// The first deadline of the values that the entry was made of, here or in another process.
    #[inline]
    pub(crate) fn inherited_deadline(&self) -> Tick {
        if self.settings.inherits == Inherits::Nothing {
            return Tick::NEVER;
        }
        let here = self.dependencies.as_ref().map_or(Tick::NEVER, |all| all.deadline());
        self.life.as_ref().map_or(here, |life| here.min(life.deadline))
    }

    /// Whether its loader has read a value that must not be stored at all, such as a skipped `None`. Then
    /// this one is not stored either, not even as a stale value.
    #[inline]
    pub(crate) fn is_made_of_refused_value(&self, now: Tick) -> bool {
        self.dependencies.as_ref().is_some_and(|all| all.has_zero_ttl) && self.inherited_deadline() <= now
    }

    /// When an entry that was `created` then expires by its own settings, without jitter.
    pub(crate) fn own_end(&self, created: Tick) -> Tick {
        let end = self.settings.ttl.map_or(Tick::NEVER, |ttl| created.plus(nanos(ttl)));
        end.min(self.deadline.unwrap_or(Tick::NEVER))
    }

    /// See [`Entry::deadline`](crate::entry::Entry::deadline).
    #[inline]
    pub(super) fn deadline_for_callers(&self, created: Tick) -> Tick {
        let own = if self.settings.is_ttl_of_value {
            self.own_end(created)
        } else {
            self.deadline.unwrap_or(Tick::NEVER)
        };
        own.min(self.inherited_deadline())
    }
}

/// The end of a time to live that starts at `at`. Jitter only shortens it. `number` differs for each entry
/// and selects how much.
fn end_of_life(at: Tick, ttl: Duration, jitter: u8, number: u64) -> Tick {
    let ttl = nanos(ttl);
    // `Duration::MAX` never ends, so jitter has nothing to shorten.
    if jitter == 0 || ttl == u64::MAX {
        return at.plus(ttl);
    }
    // Knuth's multiplicative hash spreads consecutive numbers evenly. `part` is a fraction of 2^32.
    let part = u128::from(number.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 32);
    let most = u128::from(ttl) * u128::from(jitter) / 100;
    let taken = (most * part) >> 32;
    at.plus(ttl - u64::try_from(taken).expect("jitter is a part of the time to live, which is a `u64`"))
}
