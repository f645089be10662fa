//! What must hold in each cell. Most rules compare with moka, or with no cache, in the same situation.

use std::time::Duration;

use super::cell::{Cell, FORMS, SITUATIONS};
use super::simulation::{AFTERWARDS, Outcome, simulate};
use crate::callers::Patience;
use crate::forms::Form;
use crate::source::{PRINTED_TIMEOUT, Weather};
use crate::verdict::Verdict;

/// Runs the cells that are wanted.
pub(crate) fn judge(is_wanted: impl Fn(&Cell) -> bool) -> Vec<Verdict> {
    let mut verdicts = Vec::new();
    for situation in SITUATIONS {
        let cells: Vec<_> = FORMS.iter().map(|&form| Cell { situation, form }).filter(&is_wanted).collect();
        if cells.is_empty() {
            continue;
        }
        let moka = simulate(Cell { situation, form: Form::Moka });
        let no_cache = simulate(Cell { situation, form: Form::NoCache });
        for cell in cells {
            let ours = simulate(cell);
            verdicts.push(Verdict {
                cell: cell.to_string(),
                figures: format!("{ours} | moka: {moka} | no cache: {} failed", no_cache.failed),
                rules: rules(cell, &ours, &moka, &no_cache),
            });
        }
    }
    verdicts
}

fn rules(cell: Cell, ours: &Outcome, moka: &Outcome, no_cache: &Outcome) -> Vec<(&'static str, bool)> {
    let timeout = cell.situation.conditions.timeout;
    // A price: without a short timeout, loads that outlive their callers use up the pool.
    let piles_up = cell.form == Form::Adopted && timeout > PRINTED_TIMEOUT;
    let mut rules = vec![
        ("no task is left", ours.tasks_left == 0),
        ("only a pile-up is reported", ours.reports_pile_up == piles_up),
    ];
    if piles_up {
        return rules;
    }
    let is_about = |own: usize, other: usize| own <= other * 5 / 4 + ours.calls / 100;
    rules.push(("fails no more than no cache", is_about(ours.failed, no_cache.failed)));
    // A price: each caller needs an error of its own, so it waits for two loads and then runs a third.
    if cell.form == Form::ErrorWithoutClone {
        return rules;
    }
    let is_plain = matches!(cell.form, Form::Borrowed | Form::Owned);
    rules.extend([
        (
            "the plain attribute fails at most 1.1 times as often as moka",
            !is_plain || 10 * ours.failed <= 11 * moka.failed,
        ),
        ("fails no more than moka", is_about(ours.failed, moka.failed)),
        ("asks no more than moka", is_about(ours.requests.count(), moka.requests.count())),
        ("recovers as soon as moka", ours.recovery <= moka.recovery + Duration::from_secs(15)),
        ("waits for at most two requests", ours.longest_wait <= 2 * timeout),
        ("a stale value always helps", uses_each_stale_value(cell, ours)),
        ("a few requests a minute for a key", backs_off(cell, ours)),
    ]);
    rules
}

fn is_patient(cell: Cell) -> bool {
    cell.situation.patience == Patience::ENDLESS
}

fn uses_each_stale_value(cell: Cell, ours: &Outcome) -> bool {
    let applies = matches!(cell.form, Form::Guide | Form::WholeReadme)
        || (cell.form.is_like_readme() && is_patient(cell));
    !applies || ours.failed_with_stale_value == 0
}

fn backs_off(cell: Cell, ours: &Outcome) -> bool {
    let conditions = cell.situation.conditions;
    let minutes =
        usize::try_from((conditions.lasts + AFTERWARDS).as_secs().div_ceil(60)).expect("it is small");
    // A price: without `adopt`, a load that is cancelled within the usual time starts no back-off.
    let is_cancelled_early =
        cell.form == Form::Readme && conditions.weather == Weather::TenTimesSlower && !is_patient(cell);
    let a_few = if is_cancelled_early { 6 } else { 3 };
    !cell.form.is_like_readme() || ours.requests.by_key.values().all(|requests| *requests <= a_few * minutes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::verdict::assert_no_rule_is_broken;

    fn is_slow(cell: &Cell) -> bool {
        matches!(
            cell.situation.conditions.weather,
            Weather::TenTimesSlower | Weather::SlowTail | Weather::Pause
        )
    }

    #[test]
    fn with_a_slow_source() {
        assert_no_rule_is_broken(judge(is_slow));
    }

    #[test]
    fn with_a_source_that_is_healthy_or_down() {
        assert_no_rule_is_broken(judge(|cell| !is_slow(cell)));
    }
}
