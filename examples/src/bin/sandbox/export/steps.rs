//! The Rust code of one step. Scenario strings appear only as string literals.

use super::{Lines, NeedsSandbox, block, counter, rows, time, without};
use crate::document::{Action, Call, Setup, Step, Via, word};

pub(super) fn code(step: &Step, setup: &Setup) -> Result<Lines, NeedsSandbox> {
    without("via", !matches!(step.via(), Via::Cache | Via::Hand))?;
    without("keys", step.keys.is_some())?;
    without("eventually", step.eventually.is_some())?;
    let mut lines = if step.action == Action::Read { read(step, setup) } else { action(step, setup)? };
    if step.callers() > 1 {
        let spawns = block(&format!("for _ in 0..{} {{", step.callers()), spawn("callers", lines), "}");
        lines =
            lines_of(["let mut callers = JoinSet::new();", &spawns.join("\n"), "callers.join_all().await;"]);
    }
    if step.repeat() > 1 {
        lines = block(&format!("for _ in 0..{} {{", step.repeat()), lines, "}");
    }
    if step.background == Some(true) {
        lines = block("{", spawn("background", lines), "}");
    }
    lines.push("settle().await;".to_owned());
    Ok(lines)
}

fn lines_of<const N: usize>(parts: [&str; N]) -> Lines {
    parts.into_iter().flat_map(str::lines).map(str::to_owned).collect()
}

fn spawn(tasks: &str, work: Lines) -> Lines {
    let task = block(&format!("{tasks}.spawn(async move {{"), work, "});");
    lines_of(["let (cache, source) = (cache.clone(), source.clone());", &task.join("\n")])
}

fn action(step: &Step, setup: &Setup) -> Result<Lines, NeedsSandbox> {
    let (key, value) = (step.key(), step.value());
    let answer = |code: &str| Ok([vec![format!("let answer = {code};")], expectations(step)].concat());
    without("expected_source", step.expected_source.is_some())?;
    let line = match (step.action, &step.tag) {
        (Action::Get, _) => return answer(&format!("cache.get::<Row>({key:?}).await.map(Option::flatten)")),
        (Action::Contains, _) => return answer(&as_row(&format!("cache.contains_key({key:?}).await"))),
        (Action::Count, _) => return answer(&as_row(&counter(step.metric.as_deref().unwrap_or_default())?)),
        (Action::Invalidate, None) => {
            return answer(&format!(
                "cache.invalidate_key({key:?}).await.map(|found| Some(found.to_string()))"
            ));
        }
        _ if step.expected_error.is_some() => return Err(NeedsSandbox("expected_error".to_owned())),
        (Action::Reset, _) => {
            let emptying = lines_of(["cache.flush().await.unwrap();", "source.state().rows.clear();"]);
            return Ok([emptying, rows(setup)].concat());
        }
        (Action::Invalidate, Some(tag)) => format!("cache.invalidate_tag({tag:?}).await.unwrap();"),
        (Action::Flush, _) => "cache.flush().await.unwrap();".to_owned(),
        (Action::Put, _) => format!(
            "let options = {};\ncache.put({key:?}, Some({value:?}.to_owned()), options).await.unwrap();",
            options(step, setup)
        ),
        (Action::Write, _) => format!("source.write({key:?}, {value:?});"),
        (Action::Slow, _) => format!("source.state().load_time = {};", time(step.time())),
        (Action::Hang, _) => "source.state().hangs.send_replace(true);".to_owned(),
        (Action::Fail, _) => "source.state().fails = true;".to_owned(),
        (Action::Recover, _) => "source.recover();".to_owned(),
        (Action::Advance, _) => format!("tokio::time::sleep({}).await;", time(step.time())),
        (Action::Wait, _) => "std::mem::take(&mut background).join_all().await;".to_owned(),
        (other, _) => return Err(NeedsSandbox(word(other))),
    };
    without("expected_value", step.expected_value.is_some())?;
    without("expected_missing", step.expected_missing.is_some())?;
    Ok(lines_of([&line]))
}

fn as_row(expression: &str) -> String {
    format!("Ok::<Row, String>(Some({expression}.to_string()))")
}

fn read(step: &Step, setup: &Setup) -> Lines {
    let key = step.key();
    let row = match &step.value {
        Some(value) => format!("Some({value:?}.to_owned())"),
        None => format!("source.row({:?})", step.row.as_deref().unwrap_or(key)),
    };
    let refresh = calls(&step.options(setup).refresh_calls());
    let trace = "let (answer, from) = traced(&cache, read, drop).await;";
    let read = match step.via() {
        Via::Hand => manual(key),
        _ if refresh.is_empty() => {
            format!("let read = cache.get_or_load_optional({key:?}, options, load);\n{trace}")
        }
        _ => format!(
            "let refresh = RefreshOptions::new(){};\n\
             let read = cache.get_or_load_with_refresh({key:?}, options, refresh, load);\n{trace}",
            refresh.join("\n    ")
        ),
    };
    let options = format!("let options = {};", options(step, setup));
    let load = format!("let load = || source.clone().deliver({row});");
    [lines_of([&options, &load, &read]), expectations(step)].concat()
}

fn manual(key: &str) -> String {
    format!(
        r#"let (answer, from) = match cache.get::<Row>({key:?}).await.unwrap() {{
    Some(row) => (Ok(row), "cache"),
    None => (load().await, "loader"),
}};
if let (Ok(row), "loader") = (&answer, from) {{
    cache.put({key:?}, row.clone(), options).await.unwrap();
}}"#
    )
}

fn expectations(step: &Step) -> Lines {
    if let Some(part) = &step.expected_error {
        return vec![format!("assert!(answer.unwrap_err().to_string().contains({part:?}));")];
    }
    let mut lines = vec!["let value = answer.unwrap();".to_owned()];
    lines.extend(
        step.expected_value.iter().map(|value| format!("assert_eq!(value.as_deref(), Some({value:?}));")),
    );
    lines.extend(
        step.expected_missing.map(|is| format!("assert!(value.is_{}());", if is { "none" } else { "some" })),
    );
    lines.extend(step.expected_source.iter().map(|source| format!("assert_eq!(from, {source:?});")));
    lines
}

fn options(step: &Step, setup: &Setup) -> String {
    let mut calls = calls(&step.options(setup).entry_calls());
    calls.extend(step.tags().iter().map(|tag| format!(".tag({tag:?})")));
    format!("CacheOptions::new(){}", calls.concat())
}

fn calls<T>(calls: &[Call<T>]) -> Vec<String> {
    calls.iter().filter_map(|(method, _, span)| Some(format!(".{method}({})", time((*span)?.0)))).collect()
}
