//! Scenarios as Rust tests that call the cache directly.

mod steps;

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use anyhow::{Result, ensure};

use crate::document::{Assertion, Mistake, Scenario, Setup, counter_of, word};

const HEAD: &str = "\
//! Written by `sandbox export`. It needs `hydracache`, and `tokio` with `macros` and `test-util`.

#![allow(unused, clippy::pedantic, clippy::unwrap_used, reason = \"generated tests\")]

use std::time::Duration;

use hydracache::{CacheOptions, HydraCache, RefreshOptions};
use kit::{Row, RuntimeClock, Source, settle, traced};
use tokio::task::JoinSet;
";

/// One file with a test for each scenario.
#[derive(Default)]
pub(crate) struct Tests {
    lines: Vec<String>,
    names: BTreeSet<String>,
}

impl Tests {
    pub(crate) fn add(&mut self, scenario: &Scenario) -> Result<()> {
        let setup = scenario.setup.clone().unwrap_or_default();
        ensure!(
            !setup.needs_real_time() && setup.nodes.len() == 1,
            "only a scenario with one node and no server can be exported; check this one with `sandbox run`"
        );
        let mut body = beginning(&setup);
        for step in &scenario.steps {
            let code = steps::code(step, &setup).map_err(|text| Mistake { line: step.line, text })?;
            body.push(String::new());
            body.extend(step.name.iter().map(|name| format!("// {}", name.escape_debug())));
            body.extend(code);
        }
        body.extend([String::new(), "background.join_all().await;".to_owned()]);
        for assertion in &scenario.assertions {
            body.push(assertion_code(assertion)?);
        }
        for order in &scenario.timeline_assertions {
            let claim = format!("`{}` comes before `{}`", word(order.before), word(order.after));
            body.push(format!("// Only `sandbox run` checks that {claim}."));
        }
        let function = format!("async fn {}() {{", self.free_name(&scenario.name));
        self.lines.extend([String::new(), "#[tokio::test(start_paused = true)]".to_owned()]);
        self.lines.extend(block(&function, body, "}"));
        Ok(())
    }

    fn free_name(&mut self, title: &str) -> String {
        // The first word keeps the name from being a keyword or a number.
        let title = format!("scenario {title}").to_ascii_lowercase();
        let words =
            title.split(|letter: char| !letter.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
        let mut name = words.collect::<Vec<_>>().join("_");
        while !self.names.insert(name.clone()) {
            name.push_str("_again");
        }
        name
    }
}

impl fmt::Display for Tests {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kit = block("mod kit {", include_str!("../kit.rs").lines().map(str::to_owned).collect(), "}");
        writeln!(f, "{HEAD}{}\n\n{}", self.lines.join("\n"), kit.join("\n"))
    }
}

fn beginning(setup: &Setup) -> Vec<String> {
    let ttl = setup
        .options
        .ttl()
        .map_or("no_default_ttl()".to_owned(), |ttl| format!("default_ttl({})", time(ttl)));
    let mut lines = vec![
        "let settings = HydraCache::local().clock(RuntimeClock::start()).jitter(0);".to_owned(),
        format!("let cache = settings.max_capacity({}).{ttl}.build();", setup.capacity),
        "let (source, mut background) = (Source::default(), JoinSet::<()>::new());".to_owned(),
        format!("source.state().load_time = {};", time(setup.load_time.0)),
    ];
    lines.extend(setup.rows.iter().map(|(key, value)| format!("source.write({key:?}, {value:?});")));
    lines
}

fn assertion_code(Assertion { line, metric, op, value, .. }: &Assertion) -> Result<String, Mistake> {
    let counter = counter(metric).map_err(|text| Mistake { line: *line, text })?;
    Ok(format!("assert!({counter} {} {value});", op.operator().0))
}

fn counter(metric: &str) -> Result<String, String> {
    match counter_of(metric) {
        "loader-calls" => Ok("source.state().calls".to_owned()),
        "function-calls" => Err(refusal(metric)),
        field => Ok(format!("cache.stats().{}", field.replace('-', "_"))),
    }
}

fn refusal(what: &str) -> String {
    format!("`{what}` cannot be exported; remove it, or check the scenario with `sandbox run`")
}

fn time(time: Duration) -> String {
    match time.subsec_millis() {
        0 => format!("Duration::from_secs({})", time.as_secs()),
        _ => format!("Duration::from_millis({})", time.as_millis()),
    }
}

fn block(first: &str, inner: Vec<String>, last: &str) -> Vec<String> {
    let inner = inner.into_iter().map(|line| format!("    {line}").trim_end().to_owned());
    [first.to_owned()].into_iter().chain(inner).chain([last.to_owned()]).collect()
}
