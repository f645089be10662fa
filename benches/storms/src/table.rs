//! The rows that `benches/results.md` shows.

use std::fs;
use std::path::Path;

use anyhow::Context as _;

use crate::cell::{Cell, Crowd, Form, LONG_DEADLINE, Weather};
use crate::simulation::{Outcome, simulate};

const BEGIN: &str = "<!-- begin: written by `cargo run -p hydracache-storms -- --write` -->";
const END: &str = "<!-- end -->";

const GIVE_UP: Crowd = Crowd::Deadline(LONG_DEADLINE);

/// Each function has loaded other keys before.
const ROWS: [(&str, Weather, Crowd, Form); 9] = [
    ("a healthy source; five callers disconnect", Weather::Healthy, Crowd::Disconnects, Form::Borrowed),
    ("the first load is on a dead connection", Weather::DeadConnection, Crowd::Burst, Form::Borrowed),
    ("all loads of the first 12 s hang", Weather::Hangs, Crowd::Burst, Form::Borrowed),
    ("a source of 5 s; callers give up after 3 s", Weather::Slow, GIVE_UP, Form::Borrowed),
    ("the same with owned arguments", Weather::Slow, GIVE_UP, Form::Owned),
    ("the same with borrowed arguments and `stale_on_error`", Weather::Slow, GIVE_UP, Form::BorrowedStale),
    ("a source of 40 s", Weather::VerySlow, Crowd::Burst, Form::Borrowed),
    ("a source that fails after 5 s", Weather::FailsSlowly, Crowd::Burst, Form::Borrowed),
    ("the same with an `anyhow` error", Weather::FailsSlowly, Crowd::Burst, Form::ErrorWithoutClone),
];

pub(crate) fn markdown() -> String {
    let mut lines = vec![
        "| | loads | at once | answers | wait | moka: loads | at once | answers | wait |".to_owned(),
        "|---|--:|--:|--:|--:|--:|--:|--:|--:|".to_owned(),
    ];
    for (caption, weather, crowd, form) in ROWS {
        let cell = Cell { weather, crowd, form, is_warm: true };
        let ours = columns(&simulate(cell));
        let moka = columns(&simulate(cell.with_moka()));
        lines.push(format!("| {caption} | {ours} | {moka} |"));
    }
    lines.join("\n")
}

fn columns(outcome: &Outcome) -> String {
    let answers = outcome.answers();
    let wait = if answers == 0 { "–".to_owned() } else { format!("{:.1} s", outcome.wait().as_secs_f64()) };
    format!("{} | {} | {answers} | {wait}", outcome.loads.started, outcome.loads.at_once)
}

pub(crate) fn write() -> anyhow::Result<()> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../results.md");
    let shown = path.display();
    let text = fs::read_to_string(&path).with_context(|| format!("cannot read {shown}"))?;
    let text =
        replaced(&text, &markdown()).with_context(|| format!("{shown} needs `{BEGIN}` and `{END}`"))?;
    fs::write(&path, text).with_context(|| format!("cannot write {shown}"))
}

/// Replaces the text between the markers. `None` if a marker is missing.
fn replaced(text: &str, table: &str) -> Option<String> {
    let (before, rest) = text.split_once(BEGIN)?;
    let (_, after) = rest.split_once(END)?;
    Some(format!("{before}{BEGIN}\n\n{table}\n\n{END}{after}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_table_of_the_results_is_replaced() {
        let results = include_str!("../../results.md");
        let new = replaced(results, "| new |").expect("the results have the markers");
        assert!(new.contains("### A call, by its arguments") && new.contains("| new |"));
        assert!(!new.contains(ROWS[0].0) && results.contains(ROWS[0].0));
    }
}
