//! One cell of the table: how the source behaves, how the callers come, and which function they call.

use std::fmt;
use std::time::Duration;

pub(crate) const CALLERS: usize = 200;

/// The time of a healthy load.
pub(crate) const USUAL: Duration = Duration::from_millis(100);

/// How many callers of [`Crowd::Disconnects`] disconnect.
pub(crate) const DISCONNECTS: usize = 5;

/// The deadlines of callers. They are no multiples of [`USUAL`], so that no result depends on a tie.
pub(crate) const LONG_DEADLINE: Duration = Duration::from_millis(3_050);
const SHORT_DEADLINE: Duration = Duration::from_millis(550);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Weather {
    Healthy,
    /// Each load takes 5 s.
    Slow,
    /// Each load takes 40 s, which is longer than the default `wait_timeout`.
    VerySlow,
    /// Each load takes 5 s, one after the other.
    SlowWithOneConnection,
    /// The first load hangs.
    DeadConnection,
    /// Each load that begins in the first 12 s hangs.
    Hangs,
    FailsFast,
    /// Each load fails after 5 s.
    FailsSlowly,
}

impl Weather {
    pub(crate) const ALL: [Self; 8] = [
        Self::Healthy,
        Self::Slow,
        Self::VerySlow,
        Self::SlowWithOneConnection,
        Self::DeadConnection,
        Self::Hangs,
        Self::FailsFast,
        Self::FailsSlowly,
    ];

    pub(crate) fn fails(self) -> bool {
        matches!(self, Self::FailsFast | Self::FailsSlowly)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Crowd {
    /// All callers come at once.
    Burst,
    /// A burst in which the callers of the first [`DISCONNECTS`] loads disconnect during their load.
    Disconnects,
    /// Ten callers come each second.
    Stream,
    /// A stream of callers that give up after this time.
    Deadline(Duration),
}

impl Crowd {
    const ALL: [Self; 5] = [
        Self::Burst,
        Self::Disconnects,
        Self::Stream,
        Self::Deadline(LONG_DEADLINE),
        Self::Deadline(SHORT_DEADLINE),
    ];
}

/// The functions in `forms.rs`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Form {
    /// Its load is cancelled with its caller, as that of moka is.
    Borrowed,
    /// Its load outlives its caller.
    Owned,
    ErrorWithoutClone,
    Unhedged,
    BorrowedStale,
    OwnedStale,
    Bulk,
    /// Like `Borrowed`, in a cache with a second tier.
    Tier,
    Moka,
}

impl Form {
    const OURS: [Self; 8] = [
        Self::Borrowed,
        Self::Owned,
        Self::ErrorWithoutClone,
        Self::Unhedged,
        Self::BorrowedStale,
        Self::OwnedStale,
        Self::Bulk,
        Self::Tier,
    ];

    /// Whether the key has an expired value, which `stale_on_error` may return.
    pub(crate) fn has_stale_value(self) -> bool {
        matches!(self, Self::BorrowedStale | Self::OwnedStale)
    }
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Cell {
    pub(crate) weather: Weather,
    pub(crate) crowd: Crowd,
    pub(crate) form: Form,
    /// The function has loaded other keys before, so the cache knows its usual time.
    pub(crate) is_warm: bool,
}

impl Cell {
    pub(crate) fn all_in(weather: Weather) -> Vec<Self> {
        let mut cells = Vec::new();
        for crowd in Crowd::ALL {
            for form in Form::OURS {
                cells.extend([false, true].map(|is_warm| Self { weather, crowd, form, is_warm }));
            }
        }
        cells
    }

    /// The same weather and crowd for moka, which does not measure its loads.
    pub(crate) fn with_moka(self) -> Self {
        Self { form: Form::Moka, is_warm: false, ..self }
    }
}

impl fmt::Display for Cell {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { weather, crowd, form, is_warm } = self;
        write!(f, "{weather:?} {crowd:?} {form:?} {}", if *is_warm { "warm" } else { "cold" })
    }
}
