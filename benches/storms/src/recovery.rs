//! A value expires as bad weather begins, the weather ends, and patient callers mix with hasty ones.
//!
//! The rules ask what patient callers get once the source is healthy.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep, sleep_until};

use crate::callers::{End, Patience, Visit, ended, visit};
use crate::forms::{ERRORS, Form, RETRY_AFTER, Service, TTL};
use crate::source::{AT_ONCE, Conditions, FOR_EVER, HOT_KEY, PRINTED_TIMEOUT, Server, USUAL, Weather};
use crate::verdict::Verdict;

const SLOW: Duration = Duration::from_secs(3);

/// A call is *late* if it begins at least this long after the recovery.
const A_WHILE: Duration = Duration::from_secs(1);

const SHORT_OUTAGE: Duration = Duration::from_millis(1_500);
const OUTAGE: Duration = Duration::from_secs(7);
const LONG_OUTAGE: Duration = Duration::from_secs(40);

const CLIENT_TIMEOUTS: [Duration; 3] = [Duration::from_secs(2), PRINTED_TIMEOUT, Duration::from_secs(10)];

const FORMS: [Form; 8] = [
    Form::Borrowed,
    Form::Adopted,
    Form::CachedErrors,
    Form::ErrorWithoutClone,
    Form::AdoptedErrorWithoutClone,
    Form::Readme,
    Form::AdoptedReadme,
    Form::WholeReadme,
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Crowd {
    /// Four patient calls a second.
    Patient,
    /// A health check each second, which gives up before the usual time, and a patient call now and then.
    Probed,
    /// Four calls a second. Nine in ten give up after 1.2 s.
    Hasty,
}

impl Crowd {
    /// The caller of the quarter second with this `number`, if there is one.
    fn caller(self, number: u64, random: &mut fastrand::Rng) -> Option<Patience> {
        match self {
            Self::Probed if number.is_multiple_of(4) => Some(Patience::until(USUAL / 2)),
            Self::Probed if random.u32(..20) > 0 => None,
            Self::Hasty if random.u32(..10) > 0 => Some(Patience::until(Duration::from_millis(1_200))),
            _ => Some(Patience::ENDLESS),
        }
    }
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Cell {
    conditions: Conditions,
    crowd: Crowd,
    form: Form,
}

impl Cell {
    fn all() -> Vec<Self> {
        let mut cells = Vec::new();
        for conditions in all_conditions() {
            for crowd in [Crowd::Patient, Crowd::Probed, Crowd::Hasty] {
                cells.extend(FORMS.map(|form| Self { conditions, crowd, form }));
            }
        }
        cells
    }

    /// How long the source is in trouble. One that stays slow counts as healthy from the start.
    fn outage(self) -> Duration {
        if self.conditions.lasts == FOR_EVER { Duration::ZERO } else { self.conditions.lasts }
    }
}

impl fmt::Display for Cell {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { conditions: Conditions { weather, timeout, .. }, crowd, form } = self;
        write!(f, "recovery {weather:?} outage={:?} timeout={timeout:?} {crowd:?} {form:?}", self.outage())
    }
}

fn all_conditions() -> Vec<Conditions> {
    let of = |weather, lasts, timeout| Conditions { weather, lasts, server: Server::Unlimited, timeout };
    let mut all = vec![
        of(Weather::Healthy, FOR_EVER, PRINTED_TIMEOUT),
        of(Weather::SlowKey(SLOW), FOR_EVER, PRINTED_TIMEOUT),
        of(Weather::Takes(SLOW), FOR_EVER, PRINTED_TIMEOUT),
        of(Weather::FailsAfter(AT_ONCE), SHORT_OUTAGE, PRINTED_TIMEOUT),
        of(Weather::FailsAfter(AT_ONCE), LONG_OUTAGE, PRINTED_TIMEOUT),
    ];
    for timeout in CLIENT_TIMEOUTS {
        all.extend([SHORT_OUTAGE, OUTAGE, LONG_OUTAGE].map(|lasts| of(Weather::Hangs, lasts, timeout)));
        all.extend([SHORT_OUTAGE, OUTAGE].map(|lasts| of(Weather::Restarts, lasts, timeout)));
        all.extend([OUTAGE, LONG_OUTAGE].map(|lasts| of(Weather::Takes(SLOW), lasts, timeout)));
    }
    all
}

#[derive(Debug, Default)]
struct Outcome {
    loads: usize,
    /// The calls during the outage, and those of them that have got a value.
    calls: usize,
    served: usize,
    /// How long after the recovery the last late, patient call began that has failed.
    last_failure: Duration,
    /// How long after the recovery the last late, patient call began that has got an expired value.
    last_expired: Duration,
}

impl Outcome {
    fn add(&mut self, visit: &Visit, recovered: Instant) {
        let Some(since) = visit.called.checked_duration_since(recovered) else {
            self.calls += 1;
            self.served += usize::from(visit.has_value());
            return;
        };
        if since < A_WHILE || visit.patience != Patience::ENDLESS {
            return;
        }
        match visit.end {
            End::Value(age) if age > TTL + SLOW => self.last_expired = self.last_expired.max(since),
            End::Value(_) => {}
            End::Error | End::GaveUp => self.last_failure = self.last_failure.max(since),
        }
    }
}

#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn simulate(cell: Cell) -> Outcome {
    let service = Service::new(cell.form, cell.conditions);
    let _scope = service.runtime.enter();
    for key in [1, 2, 3, HOT_KEY] {
        service.call(0, key).await;
    }
    sleep(2 * TTL).await;

    let began = service.source.begin_weather();
    let span = cell.outage() + if cell.form.serves_stale() { 4 * TTL } else { TTL / 2 };
    let mut random = fastrand::Rng::with_seed(1);
    let mut callers = Vec::new();
    for number in 0..span.as_secs() * 4 {
        let comes = began + Duration::from_millis(250 * number + random.u64(..100));
        let Some(patience) = cell.crowd.caller(number, &mut random) else { continue };
        sleep_until(comes).await;
        callers.push(tokio::spawn(visit(Arc::clone(&service), 0, HOT_KEY, patience)));
    }
    sleep(3 * cell.conditions.timeout).await;
    assert!(callers.iter().all(|caller| caller.is_finished()), "{cell}: a caller still waits");

    let mut outcome = Outcome { loads: service.source.requests().count(), ..Outcome::default() };
    for visit in ended(callers).await {
        outcome.add(&visit, began + cell.outage());
    }
    outcome
}

/// Runs the cells that are wanted.
pub(crate) fn judge(is_wanted: impl Fn(&Cell) -> bool) -> Vec<Verdict> {
    Cell::all().into_iter().filter(is_wanted).map(|cell| verdict(cell, &simulate(cell))).collect()
}

fn verdict(cell: Cell, ours: &Outcome) -> Verdict {
    let Outcome { loads, calls, served, last_failure, last_expired } = ours;
    let figures = format!(
        "{loads} loads, {served} of {calls} served, failures until {last_failure:.1?}, expired values until \
         {last_expired:.1?}"
    );
    let rules = vec![
        ("no expired value from a healthy source", gets_fresh_again(cell, ours)),
        ("no failure long after the recovery", stops_failing(cell, ours)),
        ("a hang fails no late call", spares_late_calls(cell, ours)),
        ("stale values help", serves_stale_values(cell, ours)),
    ];
    Verdict { cell: cell.to_string(), figures, rules }
}

/// How long after the recovery a request from before it may still fail.
fn last_failed_request(cell: Cell) -> Duration {
    match cell.conditions.weather {
        Weather::Healthy | Weather::FailsAfter(_) => A_WHILE,
        _ => cell.conditions.timeout + A_WHILE,
    }
}

fn gets_fresh_again(cell: Cell, ours: &Outcome) -> bool {
    let has_outage = !cell.outage().is_zero();
    // A price: a cancelled load cannot tell a hang from a source that has become slower than its deadline.
    let stays_slower = cell.conditions.weather == Weather::Takes(SLOW) && !has_outage;
    let seems_to_hang = stays_slower && cell.crowd == Crowd::Hasty && cell.form == Form::Readme;
    // A price: a caller does not wait beyond its soft timeout, even if the source is healthy and merely slow.
    let is_slow =
        matches!(cell.conditions.weather, Weather::Takes(SLOW) | Weather::SlowKey(SLOW)) && !has_outage;
    let does_not_wait = is_slow && cell.form == Form::WholeReadme;
    let back_off = if has_outage && cell.form.serves_stale() { RETRY_AFTER } else { Duration::ZERO };
    seems_to_hang || does_not_wait || ours.last_expired <= last_failed_request(cell) + back_off
}

fn stops_failing(cell: Cell, ours: &Outcome) -> bool {
    let kept_error = if cell.form == Form::CachedErrors { ERRORS } else { Duration::ZERO };
    ours.last_failure <= last_failed_request(cell) + kept_error
}

/// The first request that times out makes room for a new one. Only `errors` keeps a second failure.
fn spares_late_calls(cell: Cell, ours: &Outcome) -> bool {
    let Conditions { weather, lasts, timeout, .. } = cell.conditions;
    let keeps_failure = cell.form == Form::CachedErrors && lasts >= timeout;
    weather != Weather::Hangs || keeps_failure || ours.last_failure <= 2 * A_WHILE
}

fn serves_stale_values(cell: Cell, ours: &Outcome) -> bool {
    let applies = cell.form.serves_stale() && cell.crowd == Crowd::Hasty && cell.outage() >= LONG_OUTAGE;
    !applies || ours.served >= ours.calls * 3 / 4
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::verdict::assert_no_rule_is_broken;

    #[test]
    fn with_patient_callers() {
        assert_no_rule_is_broken(judge(|cell| cell.crowd == Crowd::Patient));
    }

    #[test]
    fn with_a_health_check_that_gives_up() {
        assert_no_rule_is_broken(judge(|cell| cell.crowd == Crowd::Probed));
    }

    #[test]
    fn with_hasty_callers() {
        assert_no_rule_is_broken(judge(|cell| cell.crowd == Crowd::Hasty));
    }
}
