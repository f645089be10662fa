//! What must hold in each cell. Most rules compare with moka in the same storm.

use std::time::Duration;

use super::cell::{CALLERS, Cell, Crowd, Storm};
use super::simulation::{Outcome, simulate};
use crate::forms::Form;
use crate::source::DISCONNECTS;
use crate::verdict::Verdict;

/// Until then, a key may get one hedge. After that, a second one.
const SECOND_HEDGE: Duration = Duration::from_secs(8);

/// The default `wait_timeout`. After it, more loads may start.
const WAIT_TIMEOUT: Duration = Duration::from_secs(30);

/// Runs the cells that are wanted.
pub(crate) fn judge(is_wanted: impl Fn(&Cell) -> bool) -> Vec<Verdict> {
    let wanted: Vec<_> = Storm::ALL.into_iter().flat_map(Cell::all_in).filter(is_wanted).collect();
    let mut verdicts = Vec::new();
    for cells in wanted.chunk_by(|a, b| a.storm == b.storm && a.crowd == b.crowd) {
        let moka = simulate(cells[0].with_moka());
        verdicts.extend(cells.iter().map(|&cell| verdict(cell, &simulate(cell), &moka)));
    }
    verdicts
}

fn verdict(cell: Cell, ours: &Outcome, moka: &Outcome) -> Verdict {
    let rules = vec![
        ("few loads", has_few_loads(cell, ours, moka)),
        ("few at once", has_few_at_once(cell, ours)),
        ("as many answers", has_as_many_answers(cell, ours, moka)),
        ("nobody waits for ever", answers_everybody(cell, ours)),
        ("no longer wait", waits_no_longer(cell, ours, moka)),
        ("a dead connection is passed", passes_dead_connection(cell, ours)),
        ("the cache fills", fills_the_cache(cell, ours)),
        ("stale values help", serves_stale_values(cell, ours)),
    ];
    Verdict { cell: cell.to_string(), figures: format!("{ours} | moka: {moka}"), rules }
}

fn has_few_loads(cell: Cell, ours: &Outcome, moka: &Outcome) -> bool {
    let later_rounds = if matches!(cell.storm, Storm::VerySlow | Storm::Hangs) { 3 } else { 0 };
    let most =
        2 * moka.loads.count() + later_rounds + usize::from(outlives_callers(cell) || asks_again(cell));
    each_must_load(cell) || ours.loads.count() <= most
}

fn has_few_at_once(cell: Cell, ours: &Outcome) -> bool {
    let hedge = usize::from(cell.form != Form::Unhedged);
    let most = 1 + hedge + usize::from(outlives_callers(cell));
    let are_few = ours.loads.at_once_before(SECOND_HEDGE) <= most
        && ours.loads.at_once_before(WAIT_TIMEOUT) <= most + hedge;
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
    if gives_up(cell) || matches!(cell.storm, Storm::DeadConnection | Storm::Hangs) {
        return true;
    }
    // Callers without an error first share one more load. That is a hedge, if the usual time is known.
    let loads_in_a_row = match (each_must_load(cell), cell.is_warm) {
        // A caller that has waited for one load may run the further one.
        (false, _) if asks_again(cell) && cell.crowd == Crowd::Stream => 2,
        (false, _) => 1,
        (true, true) => 2,
        (true, false) => 3,
    };
    let longest_of_moka = moka.waits.first().copied().unwrap_or_default();
    ours.wait() <= longest_of_moka * loads_in_a_row + Duration::from_millis(1_200)
}

fn passes_dead_connection(cell: Cell, ours: &Outcome) -> bool {
    let applies = cell.storm == Storm::DeadConnection && cell.is_warm && cell.form != Form::Unhedged;
    !applies || (ours.values >= CALLERS * 9 / 10 && ours.wait() <= Duration::from_secs(2))
}

fn fills_the_cache(cell: Cell, ours: &Outcome) -> bool {
    let applies = cell.storm == Storm::Slow && outlives_callers(cell);
    !applies || ours.values >= CALLERS * 7 / 10
}

fn serves_stale_values(cell: Cell, ours: &Outcome) -> bool {
    let applies = cell.form.serves_stale() && gives_up(cell);
    !applies || ours.values >= CALLERS * 3 / 4
}

fn gives_up(cell: Cell) -> bool {
    matches!(cell.crowd, Crowd::Deadline(_))
}

/// Whether loads go on after their callers have left.
fn outlives_callers(cell: Cell) -> bool {
    matches!(cell.form, Form::Adopted | Form::AdoptedStale)
        && (gives_up(cell) || cell.crowd == Crowd::Disconnects)
}

/// Whether one more load may start when the first fails beside its hedge, because the source may be back.
fn asks_again(cell: Cell) -> bool {
    cell.storm == Storm::FailsSlowly
        && cell.is_warm
        && matches!(cell.crowd, Crowd::Burst | Crowd::Stream)
        && matches!(cell.form, Form::Borrowed | Form::Adopted | Form::Bulk | Form::Tier)
}

/// Whether each caller needs an error of its own.
fn each_must_load(cell: Cell) -> bool {
    cell.form == Form::ErrorWithoutClone && cell.storm.fails()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::verdict::assert_no_rule_is_broken;

    macro_rules! no_rule_is_broken {
        ($($name:ident: $storm:ident,)*) => { $(
            #[test]
            fn $name() {
                assert_no_rule_is_broken(judge(|cell| cell.storm == Storm::$storm));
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
        let cell =
            Cell { storm: Storm::DeadConnection, crowd: Crowd::Burst, form: Form::Borrowed, is_warm: true };
        let moka = simulate(cell.with_moka());
        assert_eq!(
            verdict(cell, &moka, &moka).broken(),
            ["nobody waits for ever", "a dead connection is passed"]
        );
    }
}
