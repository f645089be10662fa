//! One cell of the table: a situation, and the function that its callers call.

use std::fmt;
use std::time::Duration;

use crate::callers::Patience;
use crate::forms::Form;
use crate::source::{AT_ONCE, Conditions, FOR_EVER, PRINTED_TIMEOUT, Server, Weather};

/// A request takes 100 ms on average. So the small pool is enough only with a cache.
const POOL: Server = Server::Pool(10);
const SMALL_POOL: Server = Server::Pool(4);

const DEADLINE: Patience = Patience::until(Duration::from_secs(2));
const RETRIES: Patience = Patience { retries: 2, ..DEADLINE };

pub(crate) const FORMS: [Form; 7] = [
    Form::Borrowed,
    Form::Owned,
    Form::Adopted,
    Form::ErrorWithoutClone,
    Form::Readme,
    Form::WholeReadme,
    Form::Guide,
];

/// What the cache holds when the weather begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Start {
    Warm,
    Cold,
    /// No call has come for two minutes.
    Expired,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Situation {
    pub(crate) name: &'static str,
    pub(crate) conditions: Conditions,
    pub(crate) start: Start,
    pub(crate) patience: Patience,
}

impl Situation {
    const fn new(name: &'static str, weather: Weather, seconds: u64, patience: Patience) -> Self {
        let lasts = Duration::from_secs(seconds);
        let conditions = Conditions { weather, lasts, server: POOL, timeout: PRINTED_TIMEOUT };
        Self { name, conditions, start: Start::Warm, patience }
    }

    const fn small_pool(self) -> Self {
        Self { conditions: Conditions { server: SMALL_POOL, ..self.conditions }, ..self }
    }

    const fn timeout(self, timeout: Duration) -> Self {
        Self { conditions: Conditions { timeout, ..self.conditions }, ..self }
    }

    const fn start(self, start: Start) -> Self {
        Self { start, ..self }
    }
}

pub(crate) const PAUSE: Situation = Situation::new("pause", Weather::Pause, 10, DEADLINE);
pub(crate) const SLOWER: Situation = Situation::new("slower", Weather::TenTimesSlower, 60, DEADLINE);
pub(crate) const HANG: Situation = Situation::new("hang", Weather::Hangs, 60, DEADLINE);
pub(crate) const SLOW_TAIL: Situation =
    Situation::new("slow tail", Weather::SlowTail, 180, DEADLINE).timeout(Duration::from_secs(30));

pub(crate) const SITUATIONS: [Situation; 14] = [
    Situation::new("healthy", Weather::Healthy, 0, DEADLINE),
    Situation::new("cold start", Weather::Healthy, 0, DEADLINE).small_pool().start(Start::Cold),
    Situation::new("mass expiry", Weather::Healthy, 0, DEADLINE).small_pool().start(Start::Expired),
    PAUSE,
    Situation::new("pause, retries", Weather::Pause, 10, RETRIES),
    SLOWER,
    Situation::new("slower, patient", Weather::TenTimesSlower, 60, Patience::ENDLESS),
    Situation::new("overload, retries", Weather::TenTimesSlower, 60, RETRIES).small_pool(),
    Situation::new("overload, patient", Weather::TenTimesSlower, 60, Patience::ENDLESS).small_pool(),
    Situation::new("fast errors", Weather::FailsAfter(AT_ONCE), 300, DEADLINE),
    HANG,
    Situation::new("hang, patient", Weather::Hangs, 60, Patience::ENDLESS),
    Situation::new("dead connections", Weather::DeadConnections, 10, DEADLINE).timeout(FOR_EVER),
    SLOW_TAIL,
];

#[derive(Debug, Clone, Copy)]
pub(crate) struct Cell {
    pub(crate) situation: Situation,
    pub(crate) form: Form,
}

impl Cell {
    /// The functions of the README and the guide always have the timeout that is printed with them.
    pub(crate) fn conditions(self) -> Conditions {
        let conditions = self.situation.conditions;
        let is_printed = self.form.is_like_readme() || self.form == Form::Guide;
        if is_printed { Conditions { timeout: PRINTED_TIMEOUT, ..conditions } } else { conditions }
    }
}

impl fmt::Display for Cell {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "many keys, {}, {:?}", self.situation.name, self.form)
    }
}
