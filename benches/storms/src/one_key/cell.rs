//! One cell of the table: how the source behaves, how the callers come, and which function they call.

use std::fmt;
use std::time::Duration;

use crate::forms::Form;
use crate::source::{Conditions, FOR_EVER, Server, USUAL, Weather};

pub(crate) const CALLERS: usize = 200;

const SLOW: Duration = Duration::from_secs(5);
const VERY_SLOW: Duration = Duration::from_secs(40);
const OUTAGE: Duration = Duration::from_secs(12);

/// The deadlines of callers. They are no multiples of [`USUAL`], so that no result depends on a tie.
pub(crate) const LONG_DEADLINE: Duration = Duration::from_millis(3_050);
const SHORT_DEADLINE: Duration = Duration::from_millis(550);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Storm {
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

impl Storm {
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

    pub(crate) fn conditions(self) -> Conditions {
        let weather = match self {
            Self::Healthy => Weather::Healthy,
            Self::Slow | Self::SlowWithOneConnection => Weather::Takes(SLOW),
            Self::VerySlow => Weather::Takes(VERY_SLOW),
            Self::DeadConnection => Weather::FirstHangs,
            Self::Hangs => Weather::Hangs,
            Self::FailsFast => Weather::FailsAfter(USUAL),
            Self::FailsSlowly => Weather::FailsAfter(SLOW),
        };
        let lasts = if self == Self::Hangs { OUTAGE } else { FOR_EVER };
        let server =
            if self == Self::SlowWithOneConnection { Server::OneConnection } else { Server::Unlimited };
        Conditions { weather, lasts, server, timeout: FOR_EVER }
    }

    pub(crate) fn fails(self) -> bool {
        matches!(self, Self::FailsFast | Self::FailsSlowly)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Crowd {
    /// All callers come at once.
    Burst,
    /// A burst in which the callers of the first five loads disconnect during their load.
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

const FORMS: [Form; 8] = [
    Form::Borrowed,
    Form::Adopted,
    Form::ErrorWithoutClone,
    Form::Unhedged,
    Form::BorrowedStale,
    Form::AdoptedStale,
    Form::Bulk,
    Form::Tier,
];

#[derive(Debug, Clone, Copy)]
pub(crate) struct Cell {
    pub(crate) storm: Storm,
    pub(crate) crowd: Crowd,
    pub(crate) form: Form,
    /// The function has loaded other keys before, so the cache knows its usual time.
    pub(crate) is_warm: bool,
}

impl Cell {
    pub(crate) fn all_in(storm: Storm) -> Vec<Self> {
        let mut cells = Vec::new();
        for crowd in Crowd::ALL {
            for form in FORMS {
                cells.extend([false, true].map(|is_warm| Self { storm, crowd, form, is_warm }));
            }
        }
        cells
    }

    /// This storm and crowd for moka, which does not measure its loads.
    pub(crate) fn with_moka(self) -> Self {
        Self { form: Form::Moka, is_warm: false, ..self }
    }
}

impl fmt::Display for Cell {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { storm, crowd, form, is_warm } = self;
        write!(f, "{storm:?} {crowd:?} {form:?} {}", if *is_warm { "warm" } else { "cold" })
    }
}
