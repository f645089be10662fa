//! Finds the columns whose values must not be in a tag, because operators and Redis see tags.

use std::collections::{BTreeMap, BTreeSet};

use super::key_code::{KeyCode, is_within};
use super::{Program, column_tag};
use crate::model::bindings::{Id, Value};
use crate::model::effects::Use;
use crate::source::{FunctionId, Searchable};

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
        let key = KeyCode::of_template(self.reads[&read].site.key_template());
        if let Some(values) = used.bindings.get(column).and_then(|binding| self.values_in(read, binding)) {
            let may_be_token = |value: &Value| match value.of_type.id() {
                Some(id) => matches!(id, Id::Text | Id::Bytes | Id::Uuid),
                None => key.is_computed,
            };
            let is_shown =
                |value: &Value| key.shown_paths().any(|own| is_within(&value.path.join("."), &own));
            return values.iter().any(|value| may_be_token(value) && !is_shown(value));
        }
        // The check cannot follow the value, so it may be what the key is computed from.
        key.is_computed
            && !used.refused.get(column).is_some_and(|code| key.makes_public(code))
            && !(self.schema.key_of(&used.table) == Some(column) && self.has_child_by_key(read, &key, used))
    }

    /// Whether the key's hidden argument selects a row that refers to this table, as a session does to its
    /// user. The secret is then in that row, and the user's id is not one.
    fn has_child_by_key(&self, read: FunctionId, key: &KeyCode, parent: &Use) -> bool {
        // Of two hidden arguments, the other one may be the parent's key.
        let [hidden] = &self.hidden_arguments(read, key)[..] else { return false };
        let is_hidden = |path: &str| is_within(path, hidden);
        // `None` if the bound code does not parse.
        let binds_hidden = |used: &Use, column: &str| match used.refused.get(column) {
            Some(code) => Some(KeyCode::paths_in(code)?.iter().any(|path| is_hidden(path))),
            None => Some(false),
        };
        // The parent's key is a token too, as in a lookup that tries two kinds of them.
        if self.schema.key_of(&parent.table).is_some_and(|column| binds_hidden(parent, column) != Some(false))
        {
            return false;
        }
        let uses = self.reads[&read].follows.iter().flat_map(|id| &self.reads[id].uses);
        uses.filter(|child| child.table != parent.table).any(|child| {
            let Some(table) = self.schema.tables.get(&child.table) else { return false };
            let gets_secret = |column: &String| {
                let values = child.bindings.get(column).and_then(|binding| self.values_in(read, binding));
                values.is_some_and(|all| all.iter().any(|value| is_hidden(&value.path.join("."))))
                    || binds_hidden(child, column) == Some(true)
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
    fn hidden_arguments<'k>(&self, read: FunctionId, key: &'k KeyCode) -> Vec<&'k str> {
        let names: Vec<_> =
            self.source.functions[read].inputs().flat_map(Searchable::declared_variables).collect();
        let is_shown = |path: &str| key.shown_paths().any(|own| is_within(path, &own));
        let hidden_in = |names: &[String]| -> BTreeSet<_> {
            key.paths
                .iter()
                .map(String::as_str)
                .filter(|path| names.iter().any(|name| is_within(path, name)) && !is_shown(path))
                .collect()
        };
        let hidden = hidden_in(&names);
        // Beside an argument, the receiver supplies a setting, as in `hmac(&self.pepper, token)`.
        if hidden.is_empty() { hidden_in(&["self".to_owned()]) } else { hidden }.into_iter().collect()
    }
}
