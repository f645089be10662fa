//! The rows that `benches/results.md` shows.

use std::fs;
use std::path::Path;

use anyhow::Context as _;

use crate::forms::Form;
use crate::many_keys::cell::{HANG, PAUSE, SLOW_TAIL, SLOWER, Situation};
use crate::one_key::cell::{Crowd, LONG_DEADLINE, Storm};
use crate::writes::cell::{Caching, Pool, Weather};
use crate::{many_keys, one_key, writes};

const BEGIN: &str = "<!-- begin: written by `cargo run -p hydracache-storms -- --write` -->";
const END: &str = "<!-- end -->";

const GIVE_UP: Crowd = Crowd::Deadline(LONG_DEADLINE);

/// Each function has loaded other keys before.
const ONE_KEY: [(&str, Storm, Crowd, Form); 9] = [
    ("a healthy source; five callers disconnect", Storm::Healthy, Crowd::Disconnects, Form::Borrowed),
    ("the first load is on a dead connection", Storm::DeadConnection, Crowd::Burst, Form::Borrowed),
    ("all loads of the first 12 s hang", Storm::Hangs, Crowd::Burst, Form::Borrowed),
    ("a source of 5 s; callers give up after 3 s", Storm::Slow, GIVE_UP, Form::Borrowed),
    ("the same with `adopt = true`", Storm::Slow, GIVE_UP, Form::Adopted),
    ("the same with `stale_on_error` instead", Storm::Slow, GIVE_UP, Form::BorrowedStale),
    ("a source of 40 s", Storm::VerySlow, Crowd::Burst, Form::Borrowed),
    ("a source that fails after 5 s", Storm::FailsSlowly, Crowd::Burst, Form::Borrowed),
    ("the same with an `anyhow` error", Storm::FailsSlowly, Crowd::Burst, Form::ErrorWithoutClone),
];

const MANY_KEYS: [(&str, Situation, Form); 7] = [
    ("the source pauses for 10 s", PAUSE, Form::Owned),
    ("it is ten times slower for a minute", SLOWER, Form::Owned),
    ("the same with the function of the HTTP guide", SLOWER, Form::Guide),
    ("it hangs for a minute; the function of the HTTP guide", HANG, Form::Guide),
    ("the same with the function of the README", HANG, Form::WholeReadme),
    ("for three minutes, 3 % of the requests take 30 s, and time out only then", SLOW_TAIL, Form::Owned),
    ("the same with `adopt = true`", SLOW_TAIL, Form::Adopted),
];

const WRITES: [(&str, Weather, Pool); 7] = [
    ("one write takes 1 s; a roomy pool", Weather::SlowWrite, Pool::Roomy),
    ("the same with a tight pool", Weather::SlowWrite, Pool::Tight),
    ("one write is cancelled; a roomy pool", Weather::CancelledWrite, Pool::Roomy),
    ("the same with a tight pool", Weather::CancelledWrite, Pool::Tight),
    ("20 more writes a second for 10 s; a roomy pool", Weather::Stream, Pool::Roomy),
    ("the same with a tight pool", Weather::Stream, Pool::Tight),
    ("those writes beside nested pages; a roomy pool", Weather::NestedPage, Pool::Roomy),
];

/// The tables in the order of the page, in Markdown.
pub(crate) fn tables() -> [String; 3] {
    [one_key_table(), many_keys_table(), writes_table()]
}

fn one_key_table() -> String {
    let mut lines = vec![
        "| | loads | at once | answers | wait | moka: loads | at once | answers | wait |".to_owned(),
        "|---|--:|--:|--:|--:|--:|--:|--:|--:|".to_owned(),
    ];
    for (caption, storm, crowd, form) in ONE_KEY {
        let cell = one_key::cell::Cell { storm, crowd, form, is_warm: true };
        let ours = columns(&one_key::simulation::simulate(cell));
        let moka = columns(&one_key::simulation::simulate(cell.with_moka()));
        lines.push(format!("| {caption} | {ours} | {moka} |"));
    }
    lines.join("\n")
}

fn columns(outcome: &one_key::simulation::Outcome) -> String {
    let answers = outcome.answers();
    let wait = if answers == 0 { "–".to_owned() } else { format!("{:.1} s", outcome.wait().as_secs_f64()) };
    format!("{} | {} | {answers} | {wait}", outcome.loads.count(), outcome.loads.at_once())
}

fn many_keys_table() -> String {
    let mut lines = vec![
        "| | calls | failed | requests | moka: failed | requests | moka with a fallback: failed | requests | \
         no cache: failed |"
            .to_owned(),
        "|---|--:|--:|--:|--:|--:|--:|--:|--:|".to_owned(),
    ];
    for (caption, situation, form) in MANY_KEYS {
        let [ours, moka, fallback, no_cache] = [form, Form::Moka, Form::MokaStale, Form::NoCache]
            .map(|form| many_keys::simulation::simulate(many_keys::cell::Cell { situation, form }));
        let caches =
            [&ours, &moka, &fallback].map(|one| format!("{} | {}", one.failed, one.requests.count()));
        lines.push(format!("| {caption} | {} | {} | {} |", ours.calls, caches.join(" | "), no_cache.failed));
    }
    lines.join("\n")
}

fn writes_table() -> String {
    let mut lines = vec![
        "| | calls | failed | stale | queries | normal after | moka: failed | stale | queries | no cache: failed |"
            .to_owned(),
        "|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|".to_owned(),
    ];
    for (caption, weather, pool) in WRITES {
        let [ours, moka, no_cache] = [Caching::HydraCache, Caching::Moka, Caching::NoCache].map(|caching| {
            writes::simulation::simulate(writes::cell::Cell::new(weather, pool).with(caching))
        });
        let [of_ours, of_moka] =
            [&ours, &moka].map(|one| format!("{} | {} | {}", one.failed, one.stale, one.queries));
        let normal_after = ours.normal_after.as_secs();
        lines.push(format!(
            "| {caption} | {} | {of_ours} | {normal_after} s | {of_moka} | {} |",
            ours.calls, no_cache.failed
        ));
    }
    lines.join("\n")
}

pub(crate) fn write() -> anyhow::Result<()> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../results.md");
    let shown = path.display();
    let text = fs::read_to_string(&path).with_context(|| format!("cannot read {shown}"))?;
    let text = replaced(&text, &tables())
        .with_context(|| format!("{shown} needs `{BEGIN}` and `{END}` for each table"))?;
    fs::write(&path, text).with_context(|| format!("cannot write {shown}"))
}

/// Replaces the text between each pair of markers. `None` if a marker is missing.
fn replaced(mut text: &str, tables: &[String]) -> Option<String> {
    let mut parts = Vec::new();
    for table in tables {
        let (before, rest) = text.split_once(BEGIN)?;
        (_, text) = rest.split_once(END)?;
        parts.push(format!("{before}{BEGIN}\n\n{table}\n\n{END}"));
    }
    Some(parts.concat() + text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_tables_of_the_results_are_replaced() {
        let results = include_str!("../../results.md");
        let tables = ["| first |", "| second |", "| third |"].map(str::to_owned);
        let new = replaced(results, &tables).expect("the results have the markers");
        assert!(
            new.contains("### A call, by its arguments") && tables.iter().all(|table| new.contains(table))
        );
        for caption in [ONE_KEY[0].0, MANY_KEYS[0].0, WRITES[0].0] {
            assert!(!new.contains(caption) && results.contains(caption));
        }
    }
}
