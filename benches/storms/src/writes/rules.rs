//! What must hold in each cell of the table of writes.

use std::time::Duration;

use super::cell::{Caching, Cell};
use super::simulation::simulate;
use crate::verdict::Verdict;

pub(crate) fn judge(is_wanted: impl Fn(&Cell) -> bool) -> Vec<Verdict> {
    Cell::all().filter(is_wanted).map(judge_cell).collect()
}

fn judge_cell(cell: Cell) -> Verdict {
    let ours = simulate(cell);
    let no_cache = simulate(cell.with(Caching::NoCache));
    let rules = vec![
        ("no more failures than without a cache", ours.failed <= no_cache.failed),
        ("back to normal within 20 s", ours.normal_after <= Duration::from_secs(20)),
        ("no stale answer", ours.stale == 0),
    ];
    Verdict {
        cell: cell.to_string(),
        figures: format!("{ours:?}; no cache: {} failed", no_cache.failed),
        rules,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::verdict::assert_no_rule_is_broken;

    #[test]
    fn in_each_weather() {
        assert_no_rule_is_broken(judge(|_| true));
    }
}
