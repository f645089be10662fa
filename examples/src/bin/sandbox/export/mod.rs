//! Scenarios as Rust tests. A test calls the cache directly if it can, and `sandbox run` otherwise.

mod steps;

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use crate::document::{Assertion, Scenario, Setup, counter_of};

const HEAD: &str = "\
//! Written by `sandbox export`. It needs `hydracache`, and `tokio` with `macros` and `test-util`.

#![allow(unused, clippy::all, clippy::pedantic, clippy::unwrap_used, reason = \"generated tests\")]";

const IMPORTS: &str = "
use std::time::Duration;

use hydracache::{CacheOptions, HydraCache, RefreshOptions};
use kit::{Row, RuntimeClock, Source, settle, traced};
use tokio::task::JoinSet;";

const RUN_IN_SANDBOX: &str = r#"
fn run_in_sandbox(lines: &[&str]) {
    use std::io::Write;
    use std::process::{Command, Stdio};

    let mut command = Command::new(option_env!("CARGO_BIN_EXE_sandbox").unwrap_or("sandbox"));
    command.args(["run", "-"]).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut sandbox = command.spawn().expect("the program `sandbox` of HydraCache is in PATH");
    sandbox.stdin.take().unwrap().write_all(lines.join("\n").as_bytes()).unwrap();
    let output = sandbox.wait_with_output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
}"#;

type Lines = Vec<String>;

/// A part of a scenario that only the sandbox itself can play.
struct NeedsSandbox(String);

/// One file with a test for each scenario.
#[derive(Default)]
pub(crate) struct Tests {
    lines: Lines,
    names: BTreeSet<String>,
    needs_kit: bool,
    needs_sandbox: bool,
}

impl Tests {
    pub(crate) fn add(&mut self, scenario: &Scenario) {
        let name = self.free_name(&scenario.name);
        let (head, body) = match direct_test(scenario) {
            Ok(body) => {
                self.needs_kit = true;
                ("#[tokio::test(start_paused = true)]\nasync fn".to_owned(), body)
            }
            Err(NeedsSandbox(part)) => {
                self.needs_sandbox = true;
                let text = scenario.text.lines().map(|line| format!("{line:?},")).collect();
                let head = format!("/// Needs the program `sandbox`, because of `{part}`.\n#[test]\nfn");
                (head, block("run_in_sandbox(&[", text, "]);"))
            }
        };
        self.lines.extend(block(&format!("\n{head} {name}() {{"), body, "}"));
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
        let kit = include_str!("../kit.rs").lines().map(str::to_owned).collect();
        let (tests, kit) = (self.lines.join("\n"), block("\nmod kit {", kit, "}").join("\n"));
        let parts = [
            Some(HEAD),
            self.needs_kit.then_some(IMPORTS),
            Some(&tests),
            self.needs_sandbox.then_some(RUN_IN_SANDBOX),
            self.needs_kit.then_some(&kit),
        ];
        parts.into_iter().flatten().try_for_each(|part| writeln!(f, "{part}"))
    }
}

fn direct_test(scenario: &Scenario) -> Result<Lines, NeedsSandbox> {
    let setup = scenario.setup.clone().unwrap_or_default();
    without("setup", setup.needs_real_time() || setup.nodes.len() > 1)?;
    without("timeline_assertions", !scenario.timeline_assertions.is_empty())?;
    let mut body = beginning(&setup);
    for step in &scenario.steps {
        body.push(String::new());
        body.extend(step.name.iter().map(|name| format!("// {}", name.escape_debug())));
        body.extend(steps::code(step, &setup)?);
    }
    body.extend([String::new(), "background.join_all().await;".to_owned()]);
    for Assertion { metric, op, value, .. } in &scenario.assertions {
        body.push(format!("assert!({} {} {value});", counter(metric)?, op.operator().0));
    }
    Ok(body)
}

fn without(part: &str, is_used: bool) -> Result<(), NeedsSandbox> {
    if is_used { Err(NeedsSandbox(part.to_owned())) } else { Ok(()) }
}

fn beginning(setup: &Setup) -> Lines {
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
    lines.extend(rows(setup));
    lines
}

fn rows(setup: &Setup) -> Lines {
    setup.rows.iter().map(|(key, value)| format!("source.write({key:?}, {value:?});")).collect()
}

fn counter(metric: &str) -> Result<String, NeedsSandbox> {
    match counter_of(metric) {
        "loader-calls" => Ok("source.state().calls".to_owned()),
        "function-calls" => Err(NeedsSandbox(metric.to_owned())),
        field => Ok(format!("cache.stats().{}", field.replace('-', "_"))),
    }
}

fn time(time: Duration) -> String {
    match time.subsec_millis() {
        0 => format!("Duration::from_secs({})", time.as_secs()),
        _ => format!("Duration::from_millis({})", time.as_millis()),
    }
}

fn block(first: &str, inner: Lines, last: &str) -> Lines {
    let inner = inner.into_iter().map(|line| format!("    {line}").trim_end().to_owned());
    [first.to_owned()].into_iter().chain(inner).chain([last.to_owned()]).collect()
}
