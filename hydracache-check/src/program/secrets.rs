//! Finds the columns whose values must not be in a tag, because operators and Redis see tags.

use std::collections::BTreeMap;

use super::{Program, column_tag};
use crate::queries::bindings::{Id, Value};
use crate::queries::effects::Use;
use crate::source::FunctionId;

impl Program<'_> {
    /// A read that selects by this column, but keeps the value out of its key, as with `key = digest(token)`.
    pub(crate) fn keeper_of_secret(&self, table: &str, column: &str) -> Option<FunctionId> {
        let all = self.secrets.get_or_init(|| {
            let mut all = BTreeMap::new();
            for (&id, read) in self.reads.iter().filter(|(id, _)| self.owner_of_entries(**id) == **id) {
                for used in &read.uses {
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
        let key = self.reads[&read].site.key_template();
        if let Some(values) = used.bindings.get(column).and_then(|binding| self.values_in(read, binding)) {
            let may_be_token =
                |value: &Value| matches!(value.of_type.id(), Some(Id::Text | Id::Bytes | Id::Uuid));
            return values.iter().any(|value| may_be_token(value) && !value.is_in_key(key, 1));
        }
        // The check cannot follow `token.expose()`, but sees that the key is computed from `token`.
        let Some(code) = used.refused.get(column).filter(|_| key.contains('(')) else { return false };
        words(code).any(|name| words(key).any(|word| word == name) && !key.contains(&format!("{{{name}}}")))
    }
}

fn words(code: &str) -> impl Iterator<Item = &str> {
    code.split(|letter: char| !letter.is_alphanumeric() && letter != '_').filter(|word| !word.is_empty())
}
