//! What a scenario must obey beyond its syntax. The limits make every run terminate.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use hydracache::CacheStats;

use super::{Action, Database, Link, Mistake, Scenario, Setup, Step, Via};
use super::{counter_of, counters, unknown, word};

pub(super) const MAX_STEPS: usize = 500;
const MAX_CALLERS: usize = 1_000;
const MAX_CALLS: usize = 3_000;
const MAX_NODES: usize = 5;
const MAX_CAPACITY_TO_EVICT: u64 = 32;

/// Of a name, key or value. The timeline repeats them in each event.
const MAX_TEXT: usize = 500;

const SOURCES: [&str; 6] = ["cache", "loader", "joined", "stale", "tier", "owner"];

pub(super) fn check(scenario: &Scenario, line_of_setup: u64) -> Result<(), Mistake> {
    let at = |line| move |error: anyhow::Error| Mistake { line, text: error.to_string() };
    scenario.setup.as_ref().map_or(Ok(()), check_setup).map_err(at(line_of_setup))?;
    let (mut steps, mut calls) = (0_usize, 0_usize);
    for step in &scenario.steps {
        steps = steps.saturating_add(step.repeat());
        calls = calls.saturating_add(step.repeat().saturating_mul(step.callers()));
        check_size(step, steps, calls)
            .and_then(|()| check_fields(step))
            .and_then(|()| check_values(step))
            .and_then(|()| check_needs(step, scenario.setup.as_ref()))
            .map_err(at(step.line))?;
    }
    scenario.assertions.iter().try_for_each(|each| check_metric(&each.metric).map_err(at(each.line)))
}

fn check_setup(setup: &Setup) -> Result<()> {
    let names: BTreeSet<_> = setup.nodes.iter().collect();
    ensure!(
        (1..=MAX_NODES).contains(&names.len()) && names.len() == setup.nodes.len(),
        "`nodes` needs 1 to {MAX_NODES} different names"
    );
    for name in &setup.access_events {
        ensure!(names.contains(name), unknown("node", name, &names));
    }
    for name in names {
        let is_plain = name.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '-');
        ensure!(
            is_plain && (1..=30).contains(&name.len()),
            "name a node with 1 to 30 letters, digits or `-`"
        );
    }
    ensure!(setup.options.ttl().is_none_or(|ttl| !ttl.is_zero()), "`ttl` must be above zero, or left out");
    ensure!((1..=100_000).contains(&setup.capacity), "`capacity` must be from 1 to 100000");
    ensure!(setup.rows.values().all(|row| row.len() <= MAX_TEXT), "a row has at most {MAX_TEXT} bytes");
    Ok(())
}

fn check_size(step: &Step, steps: usize, calls: usize) -> Result<()> {
    ensure!(step.repeat() > 0 && step.keys != Some(0), "`repeat` and `keys` must be at least 1");
    ensure!((1..=MAX_CALLERS).contains(&step.callers()), "`callers` must be from 1 to {MAX_CALLERS}");
    ensure!(steps <= MAX_STEPS, "a scenario has at most {MAX_STEPS} steps, with repetitions; split this one");
    ensure!(calls <= MAX_CALLS, "a scenario has at most {MAX_CALLS} calls; lower `callers` or `repeat`");
    Ok(())
}

/// The fields that an action needs, and those that it may have. `a|b` is exactly one of the two.
fn fields_of(action: Action) -> (&'static str, &'static str) {
    use Action as A;
    match action {
        A::Read => ("key", "caller callers node keys row value tags options via fault background"),
        A::LoadUser => ("id", "caller callers node options via background"),
        A::Get | A::Contains => ("key", "caller node via"),
        A::Put => ("key value", "caller node tags options"),
        A::Invalidate => ("key|tag", "caller node via background"),
        A::InvalidateUser => ("id", "caller node background"),
        A::Write => ("key value", "caller"),
        A::UpsertUser => ("id value", "caller"),
        A::Flush | A::Begin => ("", "caller node"),
        A::Commit | A::Rollback | A::Heard => ("", "caller"),
        A::Evict => ("", "node"),
        A::Slow | A::Advance => ("time", ""),
        A::Hang | A::Fail | A::Recover | A::Wait | A::Reset => ("", ""),
        A::Cut | A::Reconnect | A::Kill | A::Stop | A::Start | A::Leave => ("node", ""),
        A::FindOwner => ("key", ""),
        A::Listen => ("to|key|tag", "caller node"),
        A::Count => ("metric", ""),
    }
}

fn check_fields(step: &Step) -> Result<()> {
    let (action, (needed, optional)) = (word(step.action), fields_of(step.action));
    let given = serde_json::json!(step);
    for choice in needed.split_whitespace() {
        let count = choice.split('|').filter(|field| !given[field].is_null()).count();
        ensure!(count == 1, "`{action}` needs one `{}`", choice.replace('|', "` or one `"));
    }
    let known = format!("{needed} {optional} name repeat eventually").replace('|', " ");
    let known: Vec<_> = known.split_whitespace().collect();
    for (field, value) in given.as_object().into_iter().flatten().filter(|(_, value)| !value.is_null()) {
        ensure!(
            field == "action" || field.starts_with("expected_") || known.contains(&field.as_str()),
            "`{action}` takes no `{field}`; it takes {}",
            known.join(", ")
        );
        ensure!(value.as_str().map_or(0, str::len) <= MAX_TEXT, "`{field}` has at most {MAX_TEXT} bytes");
    }
    Ok(())
}

fn check_values(step: &Step) -> Result<()> {
    if let Some(source) = &step.expected_source {
        ensure!(SOURCES.contains(&source.as_str()), unknown("source", source, SOURCES));
    }
    ensure!(step.fault.is_none() || step.via() == Via::OwnerLoad, "`fault` needs `via: owner-load`");
    if matches!(step.via(), Via::Function | Via::Double) {
        ensure!(
            step.options.is_none() && step.tags.is_none() && step.row.is_none() && step.value.is_none(),
            "a function takes only a `key`; remove `options`, `tags`, `row` and `value`"
        );
    }
    if step.via() == Via::Double {
        ensure!(step.key().parse::<i64>().is_ok(), "`double` needs a whole number, not `{}`", step.key());
    }
    step.metric.as_deref().map_or(Ok(()), check_metric)
}

/// Whether the setup has what the step works with.
fn check_needs(step: &Step, own: Option<&Setup>) -> Result<()> {
    let (action, setup) = (word(step.action), own.cloned().unwrap_or_default());
    let (is_there, need) = match step.action {
        Action::Cut | Action::Reconnect => (setup.link == Link::Cluster, "`link: cluster`".to_owned()),
        Action::Leave | Action::FindOwner => (setup.link == Link::Peers, "`link: peers`".to_owned()),
        Action::Kill | Action::Stop | Action::Start => (own.is_some(), "`nodes`".to_owned()),
        Action::Evict => (
            setup.capacity <= MAX_CAPACITY_TO_EVICT && setup.link == Link::None,
            format!("no `link`, and a `capacity` of at most {MAX_CAPACITY_TO_EVICT}"),
        ),
        Action::Begin => (
            matches!(setup.database, Database::SqliteFile | Database::Postgres),
            "`database: sqlite-file` or `database: postgres`".to_owned(),
        ),
        _ => (!step.via().asks_peers() || setup.link == Link::Peers, "`link: peers`".to_owned()),
    };
    ensure!(is_there, "this `{action}` needs {need} in `setup`");
    ensure!(
        !step.options(&setup).mixes_none_and_refresh(),
        "`none_ttl` can only be combined with `ttl`; remove the other options"
    );
    if let (Some(node), Some(setup)) = (&step.node, own) {
        let is_owner = node == "owner" && setup.link == Link::Peers;
        ensure!(is_owner || setup.nodes.contains(node), unknown("node", node, &setup.nodes));
    }
    Ok(())
}

fn check_metric(metric: &str) -> Result<()> {
    let known = counters(&CacheStats::default());
    ensure!(known.contains_key(counter_of(metric)), unknown("metric", counter_of(metric), known.keys()));
    Ok(())
}
