//! Applies one statement of a migration to the schema.

use super::{Reference, Schema, Table};
use crate::tokens::{self, HOLE, after, list, split_name};

/// The first words of statements that change no key and no view.
const OTHER_STATEMENTS: &str = "( \\ analyze attach begin call cluster comment commit copy delete delimiter end \
    explain grant insert lock merge notify pragma refresh reindex release replace reset revoke rollback \
    savepoint select set start truncate unlock update use vacuum values with";

const OBJECTS: [&str; 6] = ["table", "view", "trigger", "rule", "function", "procedure"];

impl Schema {
    /// Applies the statements that it understands.
    pub(crate) fn apply_sql(&mut self, sql: &str) {
        for statement in tokens::statements(sql).iter().filter(|statement| statement.is_balanced()) {
            self.apply(&statement.words(), &sql[statement.range.clone()]);
        }
    }

    /// Returns `None` if the statement is not understood.
    pub(super) fn apply(&mut self, words: &[&str], text: &str) -> Option<()> {
        match words {
            ["create" | "alter" | "drop", ..] => return self.apply_to_object(words, text),
            ["rename", "table", pairs @ ..] => {
                for pair in list(pairs) {
                    self.rename(split_name(pair)?.0, pair.last()?);
                }
            }
            ["do", ..] => return self.apply_block(text),
            [first, ..] if OTHER_STATEMENTS.split(' ').any(|other| other == *first) => {}
            _ => return None,
        }
        Some(())
    }

    fn apply_to_object(&mut self, words: &[&str], text: &str) -> Option<()> {
        let mut head = words.iter().take_while(|word| !matches!(**word, "(" | "on" | "for" | "as" | "add"));
        let Some(at) = head.position(|word| OBJECTS.contains(word)) else {
            // An index, a type or a role has no foreign key.
            return if words.contains(&"references") && words.contains(&"(") { None } else { Some(()) };
        };
        let (name, rest) = split_name(&words[at + 1..])?;
        match (words[0], words[at]) {
            _ if name == HOLE => return None,
            ("create", "table") => self.create_table(name, rest)?,
            ("alter", "table" | "view") => {
                for operation in list(rest) {
                    self.alter(name, operation)?;
                }
            }
            ("drop", "table") => {
                if let Some(table) = self.tables.get_mut(name) {
                    table.is_dropped = true;
                }
            }
            // A materialized view changes only when it is refreshed, like a table.
            ("create", "view") if words[at - 1] == "materialized" => self.create_table(name, &["as"])?,
            ("create", "view") => {
                after(rest, &["as"])?;
                self.views.insert(name.to_owned(), text.to_owned());
            }
            ("create", object) if rest.len() > 3 && after(rest, &["returns", "trigger"]).is_none() => {
                self.not_followed.insert(format!("{object} {name}"));
            }
            ("drop", object) => {
                self.not_followed.remove(&format!("{object} {name}"));
            }
            _ => {}
        }
        Some(())
    }

    /// PostgreSQL's `DO $$ .. $$` often adds a constraint under a condition.
    fn apply_block(&mut self, text: &str) -> Option<()> {
        let body = text.splitn(3, '$').nth(2)?;
        for statement in tokens::statements(body) {
            let words = statement.words();
            if let Some(at) = words.iter().position(|word| matches!(*word, "create" | "alter")) {
                self.apply_to_object(&words[at..], &body[statement.range.clone()])?;
            }
        }
        Some(())
    }

    /// A second definition adds to the first, because a program may have migrations for two databases.
    fn create_table(&mut self, name: &str, rest: &[&str]) -> Option<()> {
        let elements = match rest {
            ["(", elements @ ..] => list(elements),
            ["as" | "using" | "like" | "partition" | "select" | "of", ..] => Vec::new(),
            _ => return None,
        };
        self.views.remove(name);
        let table = self.tables.entry(name.to_owned()).or_default();
        if table.is_dropped {
            *table = Table::default();
        }
        for element in elements {
            table.add(name, element)?;
        }
        self.knows_cascades = true;
        Some(())
    }

    fn alter(&mut self, name: &str, operation: &[&str]) -> Option<()> {
        if let Some(table) = self.tables.get_mut(name) {
            table.types.alter(operation);
        }
        match operation {
            ["rename", "to" | "as", .., new] | ["rename", new] => self.rename(name, new),
            ["rename", "column", old, "to", new]
            | ["rename", old, "to", new]
            | ["change", "column", old, new, ..]
            | ["change", old, new, ..] => self.rename_column(name, old, new),
            ["add", "column", element @ ..] | ["add", element @ ..] => {
                self.tables.entry(name.to_owned()).or_default().add(name, element)?;
            }
            ["drop", part @ ..] => {
                if let Some(table) = self.tables.get_mut(name) {
                    table.remove(part)?;
                }
            }
            _ if operation.contains(&"references") => return None,
            _ => {}
        }
        Some(())
    }

    fn rename(&mut self, old: &str, new: &str) {
        if let Some(table) = self.tables.remove(old) {
            self.tables.insert(new.to_owned(), table);
        }
        if let Some(view) = self.views.remove(old) {
            self.views.insert(new.to_owned(), view);
        }
        for current in self.renamed.values_mut().filter(|current| *current == old) {
            new.clone_into(current);
        }
        self.renamed.insert(old.to_owned(), new.to_owned());
        // References keep the old name too. SQLite may leave them for a new table with that name.
        for table in self.tables.values_mut() {
            let to_old = table.references.iter().filter(|reference| reference.parent == old);
            let to_new: Vec<_> =
                to_old.map(|to_old| Reference { parent: new.to_owned(), ..to_old.clone() }).collect();
            table.references.extend(to_new);
        }
    }

    fn rename_column(&mut self, name: &str, old: &str, new: &str) {
        for reference in self.tables.values_mut().flat_map(|table| &mut table.references) {
            if reference.parent == name && reference.parent_columns.iter().any(|column| column == old) {
                reference.parent_columns.push(new.to_owned());
            }
        }
        if let Some(table) = self.tables.get_mut(name) {
            table.rename_column(old, new);
        }
    }
}
