//! What a user does in the editor, and what must happen. `$` is the cursor.

use anyhow::{Result, ensure};
use serde_json::json;

use crate::file::File;

pub(super) struct Probe {
    pub(super) title: &'static str,
    /// The files of the fixture that have what the probe is about.
    pub(super) files: Files,
    pub(super) run: fn(&File<'_>) -> Result<()>,
}

type Files = &'static [&'static str];

pub(super) const ALL: Files = &[
    "plain",
    "plain_impl",
    "async_fn",
    "blocking",
    "method",
    "invalidates",
    "cache_put",
    "memoize",
    "memoize_impl",
];
const WITHOUT_MEMOIZE: Files =
    &["plain", "plain_impl", "async_fn", "blocking", "method", "invalidates", "cache_put"];
const FREE: Files = &["plain", "async_fn", "blocking", "invalidates", "cache_put", "memoize"];
const CACHED: Files = &["async_fn", "blocking", "method"];
const WRITES: Files = &["invalidates", "cache_put"];
const WITH_HINTS: Files = &["async_fn", "blocking", "method", "invalidates", "cache_put"];
const WITH_HANDLE: Files = &["async_fn", "blocking", "method", "memoize", "memoize_impl"];
const ANNOTATED: Files =
    &["async_fn", "blocking", "method", "invalidates", "cache_put", "memoize", "memoize_impl"];

const fn probe(title: &'static str, files: Files, run: fn(&File<'_>) -> Result<()>) -> Probe {
    Probe { title, files, run }
}

pub(super) const PROBES: &[Probe] = &[
    probe("body: a field", ALL, |file| completes_in_body(file, "let x = user.$;", "email")),
    probe("body: half a field", ALL, |file| completes_in_body(file, "let x = user.em$", "email")),
    probe("body: a field in a call", ALL, |file| completes_in_body(file, "let x = Some(user.$);", "email")),
    probe("body: a field in a condition", ALL, |file| completes_in_body(file, "if user.$", "email")),
    probe("body: a struct literal", ALL, |file| completes_in_body(file, "let x = User { $ };", "email")),
    probe("body: a variable", ALL, |file| completes_in_body(file, "let x = us$", "user")),
    probe("body: a pattern", ALL, |file| completes_in_body(file, "match id.checked_add(1) { $ }", "Some")),
    probe("body: after a missing `;`", ALL, |file| completes_in_body(file, "let y = 1\nuser.$;", "email")),
    probe("body: the inlay hint of a type", ALL, |file| lists(&file.inlay_hints()?, ": User")),
    probe("body: colours", ALL, |file| {
        let kinds = file.token_kinds("let user")?;
        ["variable", "parameter", "method"].iter().try_for_each(|kind| lists(&kinds, kind))
    }),
    probe("no false diagnostics", ALL, |file| has_diagnostics(file, 0)),
    probe("syntax error: one diagnostic", ALL, |file| has_diagnostics(&broken(file)?, 1)),
    probe("syntax error: the caller's types", ALL, |file| caller_has_types(&broken(file)?)),
    probe("syntax error: the handle stays", WITH_HANDLE, |file| has_handle(&broken(file)?)),
    probe("wrong option: one diagnostic", WITH_HANDLE, |file| has_diagnostics(&misspelled(file)?, 1)),
    probe("wrong option: a keyword", WITH_HINTS, |file| {
        has_diagnostics(&with_option(file, "return = 1")?, 1)
    }),
    probe("wrong option: the caller's types", WITH_HANDLE, |file| caller_has_types(&misspelled(file)?)),
    probe("wrong option: the handle stays", CACHED, |file| has_handle(&misspelled(file)?)),
    probe("wrong option: others complete", &["async_fn"], |file| completes_duration(&misspelled(file)?)),
    probe("call: hover", ALL, |file| says(&file.at("get_$user(&Db")?.hover()?, "Finds a user.")),
    probe("call: signature help", ALL, |file| {
        let help = file.at("get_user(&Db, $7)")?.ask("textDocument/signatureHelp", json!({}))?;
        says(&help.to_string(), "db: &Db, id: u64)")
    }),
    probe("call: definition", ALL, |file| has_one_definition(file, "get_$user(&Db")),
    probe("name: hover", ALL, |file| has_short_hover(file, "fn get_$user")),
    probe("value type: hover", ALL, |file| has_short_hover(file, "Result<Us$er")),
    probe("value type: definition", ALL, |file| has_one_definition(file, "Result<Us$er")),
    probe("rename: the function", ALL, |file| renames(file, "fn get_$user", "get_user")),
    probe("rename: its import", FREE, |file| {
        let import = "model::*;\npub mod other { use super::get_user; pub fn run() { let _ = get_user; } }";
        renames(&file.edit("model::*;", import)?, "fn get_$user", "get_user")
    }),
    probe("rename: its handle", WITH_HANDLE, |file| {
        let file = on_handle(file, "clear();")?;
        let text = file.at("fn get_$user")?.renamed("renamed")?;
        ensure!(text == file.text.replace("get_user", "renamed"), "the file becomes:\n{text}");
        Ok(())
    }),
    probe("rename: a skipped parameter", WITHOUT_MEMOIZE, |file| renames(file, "d$b: &Db", "db")),
    probe("rename: a parameter of the key", ALL, |file| renames(file, "i$d: u64", "id")),
    probe("handle: completion", WITH_HANDLE, has_handle),
    probe("option value: a field", &["method"], |file| offers(&file.edit("config.ttl", "config.$")?, "ttl")),
    probe("option value: half a field", &["method"], |file| {
        offers(&file.edit("config.ttl", "config.t$")?, "ttl")
    }),
    probe("option value: a path", &["async_fn"], completes_duration),
    probe("option name: the first", WITH_HINTS, |file| offers(&with_option(file, "re$")?, "returns")),
    probe("option name: after a comma", WITH_HINTS, |file| {
        offers(&with_option(file, "crate = hydracache, $")?, "returns")
    }),
    probe("option name: of a block", &["method"], |file| {
        offers(&file.edit("cached_impl]", "cached_impl($)]")?, "ttl")
    }),
    probe("option name: hover in a read", CACHED, |file| {
        says(&with_option(file, "id$le = \"1m\"")?.hover()?, "Time to idle")
    }),
    probe("option name: hover in a write", WRITES, |file| {
        says(&with_option(file, "unconf$irmed = \"log\"")?.hover()?, "Default: ")
    }),
    probe("skip: completion", CACHED, |file| offers(&file.edit("skip(db)", "skip(db, $)")?, "id")),
    probe("skip: definition", CACHED, |file| has_one_definition(file, "skip(d$b)")),
    probe("key: completion", &["blocking"], |file| offers(&file.edit("key = id", "key = i$")?, "id")),
    probe("key: definition", &["blocking"], |file| has_one_definition(file, "key = i$d")),
    probe("attribute: hover", ANNOTATED, |file| {
        let hover = file.at("#[hydracache::$")?.hover()?;
        ensure!(hover.trim_end().ends_with('.') || hover.contains(".\n"), "it has no sentence: {hover}");
        Ok(())
    }),
    probe("test: the lens that runs it", &["plain"], |file| {
        let file = file.edit("/// Finds", "#[hydracache::test]\nasync fn wor$ks() {}\n/// Finds")?;
        says(&file.ask("experimental/runnables", json!({}))?.to_string(), "::works")
    }),
];

fn in_body<'a>(file: &File<'a>, typed: &str) -> Result<File<'a>> {
    file.edit("// The body goes on.", typed)
}

fn broken<'a>(file: &File<'a>) -> Result<File<'a>> {
    in_body(file, "let _ = match id { 1 => };")
}

fn misspelled<'a>(file: &File<'a>) -> Result<File<'a>> {
    file.edit("skip(db)", "skip(db), tt")
}

/// Types a new first option into the attribute of `get_user`.
fn with_option<'a>(file: &File<'a>, typed: &str) -> Result<File<'a>> {
    let attribute = ["::cached(", "::invalidates("].into_iter().find(|it| file.text.contains(it));
    let attribute = attribute.unwrap_or("::cache_put(");
    file.edit(attribute, &format!("{attribute}{typed}, "))
}

fn on_handle<'a>(file: &File<'a>, typed: &str) -> Result<File<'a>> {
    let handle = if file.text.contains("impl Repo") { "Repo::get_user_cache()." } else { "get_user::" };
    file.edit("// The caller goes on.", &format!("{handle}{typed}"))
}

/// Tries ten bodies, because an expansion has a digest of the body.
fn completes_in_body(file: &File<'_>, typed: &str, wanted: &str) -> Result<()> {
    (0..10).try_for_each(|number| offers(&in_body(file, &format!("let _n = {number}; {typed}"))?, wanted))
}

fn completes_duration(file: &File<'_>) -> Result<()> {
    offers(&file.edit("\"5m\"", "std::time::Duration::fr$")?, "from_secs")
}

fn has_handle(file: &File<'_>) -> Result<()> {
    offers(&on_handle(file, "$")?, "stats")
}

fn caller_has_types(file: &File<'_>) -> Result<()> {
    says(&file.at("let fo$und")?.hover()?, "Result<User")
}

fn has_diagnostics(file: &File<'_>, count: usize) -> Result<()> {
    let found = file.diagnostics()?;
    ensure!(found.len() == count, "{} diagnostics: {}", found.len(), found.join(", "));
    Ok(())
}

fn has_one_definition(file: &File<'_>, place: &str) -> Result<()> {
    let count = file.at(place)?.definitions()?;
    ensure!(count == 1, "{count} definitions");
    Ok(())
}

fn has_short_hover(file: &File<'_>, place: &str) -> Result<()> {
    let words = file.at(place)?.hover()?.split_whitespace().count();
    ensure!(words <= 200, "{words} words");
    Ok(())
}

fn renames(file: &File<'_>, place: &str, old: &str) -> Result<()> {
    let text = file.at(place)?.renamed("renamed")?;
    for line in text.lines() {
        let mut words = line.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
        ensure!(!words.any(|word| word == old), "it misses `{}`", line.trim());
    }
    Ok(())
}

fn offers(file: &File<'_>, wanted: &str) -> Result<()> {
    lists(&file.completions()?, wanted)
}

fn lists(found: &[String], wanted: &str) -> Result<()> {
    ensure!(found.iter().any(|one| one == wanted), "`{wanted}` is not among the {} answers", found.len());
    Ok(())
}

fn says(text: &str, wanted: &str) -> Result<()> {
    ensure!(text.contains(wanted), "`{wanted}` is missing in: {text:.300}");
    Ok(())
}
