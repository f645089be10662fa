//! The table of rule × entrance × outcome × place. Each cell runs, unless [`IMPOSSIBLE`] says why it cannot.

use std::env;
use std::process::Command;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::mpsc::{RecvTimeoutError, channel};

use crate::entrances::ENTRANCES;
use crate::places::{Place, small_thread};
use crate::support::HUNG;
use crate::world::{Cell, LOWEST_LEVEL, Outcome};

mod all {
    pub(super) use crate::loaders::*;
    pub(super) use crate::rules::*;
}

macro_rules! rules {
    ($($rule:ident),* $(,)?) => {
        const RULES: &[&str] = &[$(stringify!($rule)),*];
        $(
            #[test]
            fn $rule() {
                check(stringify!($rule), all::$rule);
            }
        )*
    };
}

rules![
    key_reaches_outer,
    argument_tag_reaches_outer,
    value_tag_reaches_outer,
    manual_tag_reaches_outer,
    lifetime_is_passed_on,
    late_call_gets_nothing_older,
    read_back,
    nothing_survives_a_rollback,
    refresh_fences_a_slower_load,
    refresh_reaches_outer,
    refresh_beats_an_older_load_elsewhere,
    lifetime_counts_from_the_load,
    zero_lifetime_stores_nothing,
    zero_size_leaves_only_the_tier,
    load_has_a_span,
    deep_recursion_runs,
    deep_recursion_is_dropped,
    audit_checks_what_was_found,
    old_outcome_ends_with_the_lag,
    chosen_source_is_never_old,
    retry_by_recursion_ends,
    tracked_task_never_waits_for_its_loader,
    deep_loader_has_the_stack_of_its_thread,
    failed_hedge_fails_only_its_caller,
];

/// The rules about lifetimes, refreshes and dependencies also run on a real server.
const ON_REDIS: &[&str] = &[
    "key_reaches_outer",
    "argument_tag_reaches_outer",
    "value_tag_reaches_outer",
    "lifetime_is_passed_on",
    "lifetime_counts_from_the_load",
    "zero_size_leaves_only_the_tier",
    "refresh_fences_a_slower_load",
    "refresh_reaches_outer",
    "refresh_beats_an_older_load_elsewhere",
];

/// Patterns of `rule/entrance/outcome/place`, each with its reason. `*` is any name, and `|` separates names.
const IMPOSSIBLE: &[(&str, &str)] = &[
    ("*/bulk|batch/Bypass/*", "a bulk function takes no `when`"),
    ("*/manual|database/*/Sized", "only an annotated function has a size"),
    ("*/manual/Bypass/*", "a call by hand has no condition, and fails where an attribute would bypass"),
    ("*/database/Bypass/*", "a query bypasses the cache only in the transaction of a driver"),
    ("value_tag_reaches_outer/manual/*/*", "`CacheOptions` takes no closure of the value"),
    (
        "refresh_fences_a_slower_load|refresh_reaches_outer|refresh_beats_an_older_load_elsewhere/manual|database/*/*",
        "only a handle has `refresh`",
    ),
    ("failed_hedge_fails_only_its_caller/*/Bypass/*", "bypassed calls do not wait for each other"),
    ("failed_hedge_fails_only_its_caller/batch/*/*", "a merged query that fails is repeated"),
    ("load_has_a_span/*/Bypass/*", "a bypassed call is not a load"),
    ("deep_recursion_is_dropped/blocking/*/*", "a blocking call cannot be dropped"),
    ("audit_checks_what_was_found/*/Error|Bypass/*", "nothing is stored that could be checked"),
    ("audit_checks_what_was_found/bulk|batch/Absence/*", "a key that the loader leaves out is not stored"),
    ("audit_checks_what_was_found/bulk|batch|manual|database/*/Owner", "each node loads these for itself"),
];

/// Slow cells that run only in the soak, or by their name. A dropped call never gets its outcome, and the
/// disk repeats what the other tier shows.
const ONLY_IN_SOAK: &[&str] = &[
    "deep_recursion_is_dropped/*/Error|Absence/*",
    "deep_recursion_is_dropped/*/Bypass/Tier|Disk|Owner",
    "deep_recursion_runs/*/Error|Absence|Bypass/Disk",
];

fn cells(rule: &str) -> Vec<(String, Cell)> {
    let mut cells = Vec::new();
    for (entrance, name) in ENTRANCES.iter().map(|entrance| entrance.name).enumerate() {
        for outcome in [Outcome::Value, Outcome::Error, Outcome::Absence, Outcome::Bypass] {
            for place in Place::all().filter(|place| *place != Place::Redis || ON_REDIS.contains(&rule)) {
                cells.push((
                    format!("{rule}/{name}/{outcome:?}/{place:?}"),
                    Cell { entrance, outcome, place },
                ));
            }
        }
    }
    cells
}

fn matches(pattern: &str, cell: &str) -> bool {
    let mut parts = pattern.split('/').zip(cell.split('/'));
    parts.all(|(names, part)| names.split('|').any(|name| name == "*" || name == part))
}

fn is_possible(cell: &str) -> bool {
    !IMPOSSIBLE.iter().any(|(pattern, _)| matches(pattern, cell))
}

fn is_left_to_soak(cell: &str) -> bool {
    env::var_os("HYDRACACHE_ALL_CELLS").is_none() && ONLY_IN_SOAK.iter().any(|pattern| matches(pattern, cell))
}

/// Runs all cells of a rule, and names each one that fails.
fn check(rule: &str, run: fn(Cell)) {
    let only = env::var("PROMISES_CELL").unwrap_or_default();
    let is_wanted = |name: &str| if only.is_empty() { !is_left_to_soak(name) } else { name.contains(&only) };
    let mut failures = Vec::new();
    for (name, cell) in cells(rule).into_iter().filter(|(name, _)| is_possible(name) && is_wanted(name)) {
        // A stack overflow ends the process, and with it the report of all other tests.
        let may_abort = rule.starts_with("deep_") && name != only;
        let result = if may_abort { in_process(rule, &name) } else { in_thread(run, cell) };
        failures.extend(result.err().map(|why| format!("{name}: {}", why.replace('\n', " "))));
    }
    assert!(failures.is_empty(), "{} cells fail:\n{}", failures.len(), failures.join("\n"));
}

fn in_thread(run: fn(Cell), cell: Cell) -> Result<(), String> {
    let (running, ended) = channel::<()>();
    let thread = small_thread(move || {
        let _running = running;
        run(cell);
    });
    let mut level = LOWEST_LEVEL.load(SeqCst);
    while ended.recv_timeout(HUNG) == Err(RecvTimeoutError::Timeout) {
        let before = std::mem::replace(&mut level, LOWEST_LEVEL.load(SeqCst));
        if level == before {
            return Err("hangs".to_owned());
        }
    }
    thread.join().map_err(|panic| panic.downcast().map_or_else(|_| "panics".to_owned(), |text| *text))
}

fn in_process(rule: &str, cell: &str) -> Result<(), String> {
    let mut program = Command::new(env::current_exe().unwrap());
    program.args(["--exact", &format!("table::{rule}")]).env("PROMISES_CELL", cell);
    let output = program.output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    if text.contains("1 passed") {
        return Ok(());
    }
    let why = text.lines().find_map(|line| line.strip_prefix(cell)?.strip_prefix(": "));
    Err(why.map_or_else(|| output.status.to_string(), str::to_owned))
}

#[test]
fn each_reason_excuses_a_cell_and_each_rule_runs_in_each_place() {
    let names: Vec<String> = RULES.iter().flat_map(|rule| cells(rule)).map(|(name, _)| name).collect();
    for (pattern, reason) in IMPOSSIBLE {
        assert!(names.iter().any(|name| matches(pattern, name)), "no cell is left for \"{reason}\"");
    }
    for pattern in RULES
        .iter()
        .flat_map(|rule| ["Memory", "Sized", "Tier", "Disk", "Owner"].map(|at| format!("{rule}/*/*/{at}")))
    {
        assert!(
            names.iter().any(|name| matches(&pattern, name) && is_possible(name)),
            "{pattern} never runs"
        );
    }
}
