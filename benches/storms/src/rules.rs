//! What must hold in each cell. Most rules compare with moka in the same weather.

use std::time::Duration;

use crate::cell::{CALLERS, Cell, Crowd, DISCONNECTS, Form, Weather};
use crate::simulation::Outcome;

/// The names of the rules that `ours` breaks.
pub(crate) fn broken(cell: Cell, ours: &Outcome, moka: &Outcome) -> Vec<&'static str> {
    let rules = [
        ("few loads", has_few_loads(cell, ours, moka)),
        ("few at once", has_few_at_once(cell, ours)),
        ("as many answers", has_as_many_answers(cell, ours, moka)),
        ("nobody waits for ever", answers_everybody(cell, ours)),
        ("no longer wait", waits_no_longer(cell, ours, moka)),
        ("a dead connection is passed", passes_dead_connection(cell, ours)),
        ("the cache fills", fills_the_cache(cell, ours)),
        ("stale values help", serves_stale_values(cell, ours)),
    ];
    rules.into_iter().filter(|(_, holds)| !holds).map(|(name, _)| name).collect()
}

fn has_few_loads(cell: Cell, ours: &Outcome, moka: &Outcome) -> bool {
    let later_rounds = if matches!(cell.weather, Weather::VerySlow | Weather::Hangs) { 3 } else { 0 };
    let most = 2 * moka.loads.started + later_rounds + usize::from(outlives_callers(cell));
    each_must_load(cell) || ours.loads.started <= most
}

fn has_few_at_once(cell: Cell, ours: &Outcome) -> bool {
    let hedge = usize::from(cell.form != Form::Unhedged);
    let most = 1 + hedge + usize::from(outlives_callers(cell));
    let are_few = ours.loads.at_once_early <= most && ours.loads.at_once_before_timeout <= most + hedge;
    each_must_load(cell) || are_few
}

fn has_as_many_answers(cell: Cell, ours: &Outcome, moka: &Outcome) -> bool {
    (each_must_load(cell) && gives_up(cell)) || ours.answers() + CALLERS / 10 >= moka.answers()
}

fn answers_everybody(cell: Cell, ours: &Outcome) -> bool {
    let disconnected = if cell.crowd == Crowd::Disconnects { DISCONNECTS } else { 0 };
    gives_up(cell) || ours.answers() + ours.loads.hung + disconnected >= CALLERS
}

fn waits_no_longer(cell: Cell, ours: &Outcome, moka: &Outcome) -> bool {
    if gives_up(cell) || matches!(cell.weather, Weather::DeadConnection | Weather::Hangs) {
        return true;
    }
    // Callers without an error first share one more load. That is a hedge, if the usual time is known.
    let loads_in_a_row = match (each_must_load(cell), cell.is_warm) {
        (false, _) => 1,
        (true, true) => 2,
        (true, false) => 3,
    };
    let longest_of_moka = moka.waits.first().copied().unwrap_or_default();
    ours.wait() <= longest_of_moka * loads_in_a_row + Duration::from_millis(1_200)
}

fn passes_dead_connection(cell: Cell, ours: &Outcome) -> bool {
    let applies = cell.weather == Weather::DeadConnection && cell.is_warm && cell.form != Form::Unhedged;
    !applies || (ours.values >= CALLERS * 9 / 10 && ours.wait() <= Duration::from_secs(2))
}

fn fills_the_cache(cell: Cell, ours: &Outcome) -> bool {
    let applies = cell.weather == Weather::Slow && outlives_callers(cell);
    !applies || ours.values >= CALLERS * 7 / 10
}

fn serves_stale_values(cell: Cell, ours: &Outcome) -> bool {
    let applies = cell.form.has_stale_value() && gives_up(cell);
    !applies || ours.values >= CALLERS * 3 / 4
}

fn gives_up(cell: Cell) -> bool {
    matches!(cell.crowd, Crowd::Deadline(_))
}

/// Whether loads go on after their callers have left.
fn outlives_callers(cell: Cell) -> bool {
    matches!(cell.form, Form::Owned | Form::OwnedStale)
        && (gives_up(cell) || cell.crowd == Crowd::Disconnects)
}

/// Whether each caller needs an error of its own.
fn each_must_load(cell: Cell) -> bool {
    cell.form == Form::ErrorWithoutClone && cell.weather.fails()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::simulation::simulate;

    fn assert_no_rule_is_broken(weather: Weather) {
        let mut report = Vec::new();
        for cells in Cell::all_in(weather).chunk_by(|a, b| a.crowd == b.crowd) {
            let moka = simulate(cells[0].with_moka());
            for &cell in cells {
                let ours = simulate(cell);
                let broken = broken(cell, &ours, &moka);
                if !broken.is_empty() {
                    report.push(format!("{cell} breaks {broken:?}: {ours} | moka: {moka}"));
                }
            }
        }
        assert!(report.is_empty(), "{}", report.join("\n"));
    }

    macro_rules! no_rule_is_broken {
        ($($name:ident: $weather:ident,)*) => { $(
            #[test]
            fn $name() {
                assert_no_rule_is_broken(Weather::$weather);
            }
        )* };
    }

    no_rule_is_broken! {
        with_a_healthy_source: Healthy,
        with_a_slow_source: Slow,
        with_a_very_slow_source: VerySlow,
        with_a_slow_source_that_has_one_connection: SlowWithOneConnection,
        with_a_dead_connection: DeadConnection,
        with_a_source_that_hangs: Hangs,
        with_a_source_that_fails_fast: FailsFast,
        with_a_source_that_fails_slowly: FailsSlowly,
    }

    #[test]
    fn the_rules_notice_a_cache_that_waits_for_a_dead_connection() {
        let cell = Cell {
            weather: Weather::DeadConnection,
            crowd: Crowd::Burst,
            form: Form::Borrowed,
            is_warm: true,
        };
        let moka = simulate(cell.with_moka());
        assert_eq!(broken(cell, &moka, &moka), ["nobody waits for ever", "a dead connection is passed"]);
    }
}
