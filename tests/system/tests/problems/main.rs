//! Provokes each kind of problem, finds it in the log, in `problems()`, in `/health` and on the page, and
//! then applies its cure.
//!
//! Some problems belong to the process, so each scenario runs in a new one. A mistake in an attribute exists
//! in all of them. Its function has `planted` in its name, and a twin has the cure.

#![cfg(target_os = "linux")]
#![allow(clippy::unwrap_used, reason = "a test may unwrap")]
#![allow(clippy::unused_async, reason = "all scenarios have one signature")]

mod calls;
mod databases;
mod outage;
mod process;
mod rows;
mod setup;
mod sharing;
mod table;
mod triggers;
mod writes;

use axum::routing::get;
use hydracache::actuator::HydraCacheActuator;
use serde_json::{Value, json};
use test_fixtures::browser::Browser;

use self::process::{Seen, built, local};
use self::table::{Harm, ROWS, Row};

fn text<'a>(warning: &'a Value, field: &str) -> &'a str {
    warning[field].as_str().unwrap()
}

/// Returns the warning of `/health`.
fn provoke_and_cure(row: &Row) -> Value {
    let (kind, seen) = (row.kind, Seen::of(row, false));
    let is_it = |one: &&Value| one["kind"] == row.name && text(one, "cure").contains(row.advice);
    let warning = seen.warnings().iter().find(is_it).unwrap_or_else(|| panic!("{kind}: {seen:#?}"));
    assert_eq!(warning["old_values"], row.harm == Harm::OldValues, "{kind}");
    assert!(seen.warnings().is_sorted_by_key(|one| one["old_values"] == false), "{kind}: {seen:#?}");
    let are_checks_ok = seen.health["checks"].as_array().unwrap().iter().all(|check| check["ok"] == true);
    assert_eq!(seen.health["status"] == "serving", are_checks_ok, "{kind}");

    // The first letter of a field is a capital.
    let has = |line: &str, field| line.contains(&text(warning, field)[1..]);
    let at = seen.problems.iter().position(|line| has(line, "text") && has(line, "cure"));
    let old_values = seen.warnings().iter().filter(|one| one["old_values"] == true).count();
    assert_eq!(at.map(|at| at < old_values), Some(row.harm == Harm::OldValues), "{kind}: {seen:#?}");
    let (_, cause) = text(warning, "text").split_once(": ").unwrap();
    let cases = seen.warnings().iter().filter(|one| one["text"] == warning["text"]).count();
    assert_eq!(seen.log.matches(cause).count(), cases, "{kind}: {seen:#?}");
    assert!(!seen.log.contains("hydracache: "), "{kind}: a program with a log needs no stderr");

    let cured = Seen::of(row, true);
    // The scenarios with a Redis URL have no server, and a thread of the tier finds that out at any time.
    let is_planted = |line: &String| line.contains("planted") || line.contains("no connection to Redis");
    assert!(cured.problems.iter().all(is_planted), "{kind}: {cured:#?}");
    warning.clone()
}

/// Serves the page with the warnings of all scenarios, because one visit is much faster than one for each.
async fn page_with(warnings: &[Value]) -> ((), String) {
    let health = json!({"status": "serving", "checks": [], "warnings": warnings});
    let actuator = built(local()).sync_scope(|| HydraCacheActuator::discover().routes());
    let routes = axum::Router::new().route("/health", get(axum::Json(health))).fallback_service(actuator);
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let page = format!("http://{}/ui/", listener.local_addr().unwrap());
    tokio::spawn(async { axum::serve(listener, routes).await });
    ((), page)
}

async fn assert_shown(browser: &Browser, warnings: &[&Value]) {
    let rows = "[...document.querySelectorAll('.problems li')]";
    browser.until(&format!("{rows}.length === {}", warnings.len())).await;
    let shown = browser.value(&format!("{rows}.map((row) => row.textContent).join()")).await;
    for warning in warnings {
        let expected = [text(warning, "text"), text(warning, "cure")].concat().replace('`', "");
        assert!(shown.as_str().unwrap().contains(&expected), "{expected}");
    }
    for width in [375, 1440] {
        browser.resize(width, 1500).await;
        browser.keep_picture(&format!("problems-{}-{width}", warnings.len())).await;
        assert_eq!(browser.problems().await, [""; 0], "at {width} pixels");
    }
}

#[tokio::test]
async fn each_problem_reaches_each_place_and_is_cured() {
    let needs_postgres = |row: &Row| {
        ["MissingTriggers", "FeedMissesTag", "FeedMissesFunction", "HiddenOutbox", "FeedFlushes"]
            .contains(&row.kind)
    };
    let rows: Vec<_> =
        ROWS.iter().filter(|row| !needs_postgres(row) || databases::postgres().is_some()).collect();
    let mut warnings = Vec::new();
    for some in rows.chunks(4) {
        let threads: Vec<_> = some.iter().map(|&row| std::thread::spawn(|| provoke_and_cure(row))).collect();
        warnings.extend(threads.into_iter().map(std::thread::JoinHandle::join));
    }
    // Old values are last here, so the page must sort.
    let warnings: Vec<_> = warnings.into_iter().rev().map(Result::unwrap).collect();
    let old_values: Vec<_> = warnings.iter().filter(|one| one["old_values"] == true).collect();
    let (old, others) = (old_values.len(), warnings.len() - old_values.len());
    Browser::test_at(
        async || page_with(&warnings).await,
        async |browser, ()| {
            let summary = format!("{old} mistakes can cause stale values, {others} problems waste time.");
            browser.until(&format!("document.body.innerText.includes('{summary}')")).await;
            assert_shown(browser, &old_values).await;
            browser
                .click_until(&format!("Show {others} more"), "document.body.innerText.includes('Show fewer')")
                .await;
            assert_shown(browser, &warnings.iter().collect::<Vec<_>>()).await;
        },
    )
    .await;
}

#[test]
fn each_kind_is_in_the_table_and_in_the_manual() {
    let (_, kinds) =
        include_str!("../../../../hydracache-runtime/src/problem/kinds.rs").split_once("\nkinds! {").unwrap();
    let kinds: Vec<_> = kinds.lines().filter_map(|line| line.trim().split_once(" => \"")).collect();
    assert!(ROWS.iter().all(|row| kinds.iter().any(|(kind, _)| *kind == row.kind)));
    for (kind, rest) in kinds {
        let name = format!("`{}`", rest.split('"').next().unwrap());
        // That one needs two programs: see `../second_tier/advice.rs`.
        assert!(
            kind == "TwoBodies" || ROWS.iter().any(|row| row.kind == kind),
            "{kind} needs a row in `table.rs`"
        );
        let page = include_str!("../../../../docs/reference/problems.md");
        assert!(page.contains(&name), "the manual lacks {name}");
    }
}

#[test]
fn only_what_install_would_refuse_goes_to_stderr() {
    let of = |kind| process::stderr_without_log(ROWS.iter().find(|row| row.kind == kind).unwrap());
    let printed = of("UnknownTag");
    assert_eq!(printed.matches("did you mean `score:{id}`?").count(), usize::from(cfg!(debug_assertions)));
    assert!(printed.lines().all(|line| line.starts_with("hydracache: ")), "{printed}");
    assert!(!printed.contains("planted_page"), "{printed}");
    assert_eq!(of("HiddenEntity"), "");
}
