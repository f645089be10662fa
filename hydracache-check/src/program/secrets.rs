//! Finds the columns whose values must not be in a tag, because operators and Redis see tags.

use std::collections::{BTreeMap, BTreeSet};

use super::{Program, column_tag};
use crate::model::bindings::{Id, Value};
use crate::model::effects::Use;
use crate::source::{FunctionId, KEEP_TEXT, Searchable};

const CHANGE_CASE: [&str; 4] = ["to_ascii_lowercase", "to_ascii_uppercase", "to_lowercase", "to_uppercase"];

impl Program<'_> {
    /// A read that selects by this column, but keeps the value out of its key, as with `key = digest(token)`.
    pub(crate) fn keeper_of_secret(&self, table: &str, column: &str) -> Option<FunctionId> {
        let all = self.secrets.get_or_init(|| {
            let mut all = BTreeMap::new();
            for (&id, read) in self.reads.iter().filter(|(id, _)| self.owner_of_entries(**id) == **id) {
                for used in read.uses.iter().chain(&read.possible_uses) {
                    let columns = used.selectors.iter().chain(used.bindings.keys());
                    let hidden = columns.filter(|column| self.is_hidden(id, used, column));
                    all.extend(hidden.map(|column| (column_tag(&used.table, column), id)));
                }
            }
            all
        });
        all.get(&column_tag(table, column)).copied()
    }

    fn is_hidden(&self, read: FunctionId, used: &Use, column: &str) -> bool {
        if self.schema.tables.get(&used.table).is_some_and(|table| table.types.of(column).is_integer()) {
            return false;
        }
        let key = without_readable_methods(self.reads[&read].site.key_template());
        let is_computed = is_computed(&key);
        let key = if is_computed { without_hidden_captures(&key) } else { key };
        if let Some(values) = used.bindings.get(column).and_then(|binding| self.values_in(read, binding)) {
            let may_be_token = |value: &Value| match value.of_type.id() {
                Some(id) => matches!(id, Id::Text | Id::Bytes | Id::Uuid),
                None => is_computed,
            };
            return values.iter().any(|value| may_be_token(value) && !value.is_in_key(&key, 1));
        }
        // The check cannot follow the value, so it may be what the key is computed from.
        is_computed
            && !used.refused.get(column).is_some_and(|code| is_public(code, &key))
            && !(self.schema.key_of(&used.table) == Some(column) && self.has_child_by_key(read, &key, used))
    }

    /// Whether the key's hidden argument selects a row that refers to this table, as a session does to its
    /// user. The secret is then in that row, and the user's id is not one.
    fn has_child_by_key(&self, read: FunctionId, key: &str, parent: &Use) -> bool {
        // Of two hidden arguments, the other one may be the parent's key.
        let [hidden] = &self.hidden_arguments(read, key)[..] else { return false };
        let is_hidden = |path: &str| is_within(path, hidden);
        let binds_hidden = |used: &Use, column: &str| {
            used.refused.get(column).is_some_and(|code| paths(&without_readable_methods(code)).any(is_hidden))
        };
        // The parent's key is a token too, as in a lookup that tries two kinds of them.
        if self.schema.key_of(&parent.table).is_some_and(|column| binds_hidden(parent, column)) {
            return false;
        }
        let uses = self.reads[&read].follows.iter().flat_map(|id| &self.reads[id].uses);
        uses.filter(|child| child.table != parent.table).any(|child| {
            let Some(table) = self.schema.tables.get(&child.table) else { return false };
            let gets_secret = |column: &String| {
                let values = child.bindings.get(column).and_then(|binding| self.values_in(read, binding));
                values.is_some_and(|all| all.iter().any(|value| is_hidden(&value.path.join("."))))
                    || binds_hidden(child, column)
            };
            let to_parent = table.references.iter().filter(|own| own.parent == parent.table);
            let links: Vec<_> = to_parent.flat_map(|own| &own.columns).collect();
            !links.is_empty()
                && links.iter().all(|link| !child.selectors.contains(*link))
                && child
                    .selectors
                    .iter()
                    .any(|own| gets_secret(own) && table.is_unique(own, &child.selectors))
        })
    }

    /// The arguments and their fields that the key is computed from, but does not show.
    fn hidden_arguments<'k>(&self, read: FunctionId, key: &'k str) -> Vec<&'k str> {
        let names: Vec<_> =
            self.source.functions[read].inputs().flat_map(Searchable::declared_variables).collect();
        let is_shown = |path: &str| paths(key).any(|own| is_within(path, own) && shows(key, own));
        let hidden_in = |names: &[String]| -> BTreeSet<_> {
            paths(key)
                .filter(|path| names.iter().any(|name| is_within(path, name)) && !is_shown(path))
                .collect()
        };
        let hidden = hidden_in(&names);
        // Beside an argument, the receiver supplies a setting, as in `hmac(&self.pepper, token)`.
        if hidden.is_empty() { hidden_in(&["self".to_owned()]) } else { hidden }.into_iter().collect()
    }
}

/// Whether the key passes something to a function. `{(self.region,self.name)}`, `{tenant()}` and `format!` do
/// not.
fn is_computed(key: &str) -> bool {
    key.match_indices('(').any(|(at, _)| {
        let (before, after) = key.split_at(at);
        let is_call = before.ends_with(|letter| is_in_word(letter) || matches!(letter, '!' | '>'));
        let is_method = before.trim_end_matches(is_in_word).ends_with('.');
        is_call && !before.ends_with("format!") && (is_method || !after.starts_with("()"))
    })
}

/// Keeps the capture in `{digest(format!("{token}"))}` from looking like a placeholder of the key.
fn without_hidden_captures(key: &str) -> String {
    let mut parts = key.split_inclusive("format!(\"");
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match part.split_once('"') {
            Some((string, rest)) if !text.ends_with("{format!(\"") => {
                text.extend([&string.replace('{', "{ "), "\"", rest]);
            }
            _ => text.push_str(part),
        }
    }
    text
}

/// Whether the bound code is in the key, or is a sum of public operands.
fn is_public(code: &str, key: &str) -> bool {
    let code = without_readable_methods(code);
    shows(key, &code) || with_empty_strings(&code).split('+').all(|operand| is_public_operand(operand, key))
}

/// Whether the code is a constant, or is a part of an argument that is in the key.
fn is_public_operand(code: &str, key: &str) -> bool {
    let root = code.split('.').next().unwrap_or_default();
    // What the key is computed from is no constant, such as the task-local in `digest(TOKEN.get())`.
    let name = root.split(|letter| !is_in_word(letter)).next().unwrap_or_default();
    let is_in_key = paths(key).any(|path| is_within(path, name));
    let is_constant = root.starts_with('"') || (root.starts_with(char::is_uppercase) && !is_in_key);
    let has_arguments = code.replace("()", "").contains('(');
    shows(key, code) || (!has_arguments && (is_constant || shows(key, root)))
}

fn shows(key: &str, code: &str) -> bool {
    key.contains(&format!("{{{code}}}"))
}

/// Keeps the text in `"image/svg+xml"` from looking like code.
fn with_empty_strings(code: &str) -> String {
    let code = code.replace(r"\\", "").replace(r#"\""#, "");
    // A quote in a comment or a `char` begins no string, and must not hide the code after it.
    if code.matches('"').count() % 2 == 1 || code.contains("'\"'") {
        return code;
    }
    code.split('"').step_by(2).collect::<Vec<_>>().join("\"\"")
}

/// `email` for `&email.trim().to_lowercase()`. Such a key still shows its argument.
fn without_readable_methods(code: &str) -> String {
    let code = with_needed_spaces(&code.replace("& ", "").replace('&', ""));
    let methods = CHANGE_CASE.iter().chain(&KEEP_TEXT);
    methods.fold(code, |code, method| code.replace(&format!(".{method}()"), ""))
}

/// Keeps words apart, and keeps the block `{ token }` from looking like the placeholder `{token}`.
fn with_needed_spaces(code: &str) -> String {
    let mut text = String::new();
    for part in code.split_whitespace() {
        if text.ends_with('{') || (text.ends_with(is_in_word) && part.starts_with(is_in_word)) {
            text.push(' ');
        }
        text.push_str(part);
    }
    text
}

fn is_in_word(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}

/// The variables in code, with their fields: `salt` and `login.token` for `hmac(salt,login.token.expose())`.
fn paths(code: &str) -> impl Iterator<Item = &str> {
    let is_in_path = |letter: char| is_in_word(letter) || letter == '.';
    code.split_inclusive(move |letter| !is_in_path(letter)).filter_map(move |part| {
        let path = part.trim_end_matches(|letter| !is_in_path(letter));
        if part.ends_with('(') { Some(path.rsplit_once('.')?.0) } else { Some(path) }
    })
}

/// Whether `path` is `outer` or one of its fields.
fn is_within(path: &str, outer: &str) -> bool {
    path.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}
