//! A file in the editor, and what a user can ask about it.

use std::path::PathBuf;

use anyhow::{Context as _, ensure};
use serde_json::{Value, json};

use crate::server::{Server, uri};

const CURSOR: char = '$';

/// An edit makes a new one. The text is ASCII, and `$` in it is the cursor.
pub(super) struct File<'a> {
    server: &'a Server,
    path: PathBuf,
    pub(super) text: String,
}

impl<'a> File<'a> {
    pub(super) fn read(server: &'a Server, path: PathBuf) -> anyhow::Result<Self> {
        let text =
            std::fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))?;
        Ok(Self { server, path, text })
    }

    /// Replaces the first `old`.
    pub(super) fn edit(&self, old: &str, new: &str) -> anyhow::Result<Self> {
        ensure!(self.text.contains(old), "the file has no `{old}`");
        Ok(Self { server: self.server, path: self.path.clone(), text: self.text.replacen(old, new, 1) })
    }

    /// Puts the cursor at a place such as `fn get_$user`.
    pub(super) fn at(&self, place: &str) -> anyhow::Result<Self> {
        self.edit(&place.replace(CURSOR, ""), place)
    }

    /// Sends this text to the server.
    pub(super) fn show(&self) -> anyhow::Result<()> {
        self.server.show(&self.path, &self.text.replace(CURSOR, ""))
    }

    pub(super) fn ask(&self, method: &str, mut parameters: Value) -> anyhow::Result<Value> {
        self.show()?;
        parameters["textDocument"] = json!({ "uri": uri(&self.path) });
        if let Some((before, _)) = self.text.split_once(CURSOR) {
            let line = before.rsplit('\n').next().unwrap_or_default();
            parameters["position"] = json!({ "line": before.matches('\n').count(), "character": line.len() });
        }
        self.server.ask(method, &parameters)
    }

    /// The offered names, without what follows them, such as `(…)`.
    pub(super) fn completions(&self) -> anyhow::Result<Vec<String>> {
        let answer = self.ask("textDocument/completion", json!({}))?;
        let labels = items(&answer["items"]).iter().filter_map(|item| item["label"].as_str());
        Ok(labels.filter_map(|label| label.split(['(', '!', ':']).next()).map(str::to_owned).collect())
    }

    pub(super) fn hover(&self) -> anyhow::Result<String> {
        let answer = self.ask("textDocument/hover", json!({}))?;
        Ok(answer["contents"]["value"].as_str().context("there is no hover")?.to_owned())
    }

    pub(super) fn diagnostics(&self) -> anyhow::Result<Vec<String>> {
        let answer = self.ask("textDocument/diagnostic", json!({}))?;
        let found = answer["items"].as_array().context("there is no list of diagnostics")?;
        Ok(found.iter().map(|item| item["message"].to_string()).collect())
    }

    pub(super) fn definitions(&self) -> anyhow::Result<usize> {
        Ok(items(&self.ask("textDocument/definition", json!({}))?).len())
    }

    /// The labels of all inlay hints.
    pub(super) fn inlay_hints(&self) -> anyhow::Result<Vec<String>> {
        let end = json!({ "line": self.text.lines().count(), "character": 0 });
        let whole = json!({ "range": { "start": { "line": 0, "character": 0 }, "end": end } });
        let answer = self.ask("textDocument/inlayHint", whole)?;
        let text = |label: &Value| match label.as_str() {
            Some(text) => text.to_owned(),
            None => items(label).iter().filter_map(|part| part["value"].as_str()).collect(),
        };
        Ok(items(&answer).iter().map(|hint| text(&hint["label"])).collect())
    }

    /// The kinds of the tokens in the line that contains `words`. They decide the colours.
    pub(super) fn token_kinds(&self, words: &str) -> anyhow::Result<Vec<String>> {
        let wanted =
            self.text.lines().position(|line| line.contains(words)).context("there is no such line")?;
        let answer = self.ask("textDocument/semanticTokens/full", json!({}))?;
        let mut line = 0;
        let mut kinds = Vec::new();
        for token in items(&answer["data"]).as_chunks::<5>().0 {
            line += number(&token[0])?;
            if line == wanted {
                kinds.extend(self.server.token_kinds[number(&token[3])?].as_str().map(str::to_owned));
            }
        }
        Ok(kinds)
    }

    /// The text after a rename of the word at the cursor.
    pub(super) fn renamed(&self, name: &str) -> anyhow::Result<String> {
        let answer = self.ask("textDocument/rename", json!({ "newName": name }))?;
        let changes = items(&answer["documentChanges"]).iter();
        let own = changes.filter(|change| change["textDocument"]["uri"] == uri(&self.path));
        let mut text = self.text.replace(CURSOR, "");
        let mut edits = Vec::new();
        for edit in own.flat_map(|change| items(&change["edits"])) {
            let range = offset(&text, &edit["range"]["start"])?..offset(&text, &edit["range"]["end"])?;
            edits.push((range, edit["newText"].as_str().context("an edit has no text")?));
        }
        edits.sort_by_key(|(range, _)| range.start);
        ensure!(edits.is_sorted_by(|a, b| a.0.end <= b.0.start), "edits overlap, which an editor refuses");
        for (range, new) in edits.into_iter().rev() {
            text.replace_range(range, new);
        }
        Ok(text)
    }
}

/// The protocol has `null` for an empty list.
fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

fn number(value: &Value) -> anyhow::Result<usize> {
    Ok(value.as_u64().with_context(|| format!("{value} is not a number"))?.try_into()?)
}

fn offset(text: &str, position: &Value) -> anyhow::Result<usize> {
    let lines = text.split_inclusive('\n').take(number(&position["line"])?);
    Ok(lines.map(str::len).sum::<usize>() + number(&position["character"])?)
}
