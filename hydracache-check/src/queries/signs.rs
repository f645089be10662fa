//! Recognizes clocks, random numbers, sequences and advisory locks, in SQL and in Rust.

use crate::tokens::STRING;

const CLOCK_WORDS: [&str; 6] =
    ["current_date", "current_time", "current_timestamp", "localtime", "localtimestamp", "tablesample"];

/// The first word of a statement that gives another value each time. `text` has the contents of its strings.
pub(super) fn clock_in_sql(words: &[&str], text: &str) -> Option<String> {
    for at in 0..words.len() {
        match words[at..] {
            [name, ..] if CLOCK_WORDS.contains(&name) => return Some(name.to_owned()),
            [name, "(", ref rest @ ..] if is_clock_call(name, rest) => return Some(format!("{name}()")),
            _ => {}
        }
    }
    if !words.contains(&STRING) {
        return None;
    }
    let lower = text.to_ascii_lowercase();
    let mut moments = ["'now'", "'subsec'", "'today'", "'tomorrow'", "'yesterday'"].into_iter();
    moments.find(|moment| lower.contains(moment)).map(str::to_owned)
}

/// `rest` follows the opening parenthesis.
fn is_clock_call(name: &str, rest: &[&str]) -> bool {
    match name {
        "now"
        | "clock_timestamp"
        | "statement_timestamp"
        | "transaction_timestamp"
        | "curdate"
        | "curtime"
        | "sysdate"
        | "utc_date"
        | "utc_time"
        | "utc_timestamp"
        | "rand"
        | "random" => true,
        // With one more argument, these only convert it.
        "date" | "datetime" | "julianday" | "time" | "unix_timestamp" | "unixepoch" => {
            matches!(rest, [")", ..])
        }
        "strftime" => matches!(rest, [STRING, ")", ..]),
        "age" => matches!(rest, [_, ")", ..] | [_, ".", _, ")", ..]),
        _ => false,
    }
}

/// Whether another crate's item is a clock or a source of random numbers. An `Instant` only measures.
pub(super) fn is_clock_in_code(path: &[String], is_called: bool) -> bool {
    let Some((name, before)) = path.split_last() else { return false };
    let owner = before.last().map_or("", String::as_str);
    match &**name {
        "now" | "now_local" | "now_utc" | "today" => owner != "Instant",
        "current_date" | "current_time" | "current_timestamp" | "random" | "thread_rng" => is_called,
        _ => matches!(owner, "fastrand" | "rand"),
    }
}

pub(super) fn advances_sequence(words: &[&str]) -> bool {
    (0..words.len())
        .any(|at| matches!(words[at..], ["nextval" | "setval", "(", ..] | ["next", "value", "for", ..]))
}

pub(super) fn takes_advisory_lock(words: &[&str]) -> bool {
    words.windows(2).any(|pair| {
        let is_of_postgres = pair[0].starts_with("pg_advisory_") || pair[0].starts_with("pg_try_advisory_");
        (is_of_postgres || pair[0] == "get_lock") && !pair[0].contains("unlock") && pair[1] == "("
    })
}
