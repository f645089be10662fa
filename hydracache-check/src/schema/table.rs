//! A table's columns and constraints.

use std::collections::{BTreeMap, BTreeSet};

use super::types::ColumnTypes;
use crate::tokens::{after, list, split_name};

#[derive(Default)]
pub(crate) struct Table {
    pub(crate) columns: BTreeSet<String>,
    pub(crate) types: ColumnTypes,
    pub(crate) key: Vec<String>,
    pub(crate) references: Vec<Reference>,
    /// The words in the expression of each generated column.
    pub(crate) generated: BTreeMap<String, BTreeSet<String>>,
    /// The columns with MySQL's `ON UPDATE CURRENT_TIMESTAMP`.
    pub(crate) timestamps: BTreeSet<String>,
    /// The old and new name of each renamed column, in order. A view still has the old one in its text.
    pub(crate) renamed: Vec<(String, String)>,
    /// A dropped table stays until it is created again. Otherwise a script that resets a developer's
    /// database would hide all cascades.
    pub(crate) is_dropped: bool,
}

/// A foreign key.
#[derive(Clone, Default)]
pub(crate) struct Reference {
    pub(crate) name: Option<String>,
    pub(crate) columns: Vec<String>,
    pub(crate) parent: String,
    /// Empty for the parent's primary key.
    pub(crate) parent_columns: Vec<String>,
    pub(crate) on_delete: Action,
    pub(crate) on_update: Action,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Action {
    #[default]
    Nothing,
    Cascade,
    /// `SET NULL` or `SET DEFAULT`.
    Reset,
}

impl Table {
    /// Adds a column or a constraint. Returns `None` if it is not understood.
    pub(super) fn add(&mut self, table: &str, element: &[&str]) -> Option<()> {
        let mut columns = Vec::new();
        if !matches!(element, [] | ["constraint" | "primary" | "foreign" | "unique" | "check", ..]) {
            let (column, options) = split_name(element)?;
            self.columns.insert(column.to_owned());
            self.types.declare(column, options);
            if let Some(expression) = after(options, &["as", "("]) {
                self.generated
                    .insert(column.to_owned(), expression.iter().map(ToString::to_string).collect());
            }
            columns.push(column.to_owned());
        }
        self.types.add_constraint(element);
        // SQLite needs no comma between two constraints.
        let mut name = None;
        for at in 0..element.len() {
            match &element[at..] {
                ["constraint", given, ..] => name = Some((*given).to_owned()),
                ["primary", "key", "(", key @ ..] => self.key = names(key),
                ["primary", "key", ..] => self.key.clone_from(&columns),
                ["on", "update", "current_timestamp" | "now", ..] => self.timestamps.extend(columns.clone()),
                ["foreign", "key", rest @ ..] => columns = names(after(rest, &["("])?),
                ["references", target @ ..] if at > 0 => {
                    // This is the name that PostgreSQL chooses.
                    let name = name.take().unwrap_or_else(|| format!("{table}_{}_fkey", columns.join("_")));
                    self.references.push(reference(name, columns.clone(), target)?);
                }
                _ => {}
            }
        }
        Some(())
    }

    /// Applies what follows `DROP` in `ALTER TABLE`.
    pub(super) fn remove(&mut self, part: &[&str]) -> Option<()> {
        match part {
            ["primary", "key", ..] => self.key.clear(),
            ["constraint", name @ ..] | ["foreign", "key", name @ ..] => {
                let (name, _) = split_name(name)?;
                self.references.retain(|reference| reference.name.as_deref() != Some(name));
            }
            ["column", name @ ..] | name => {
                let name = split_name(name)?.0.to_owned();
                self.columns.remove(&name);
                self.references.retain(|reference| !reference.columns.contains(&name));
            }
        }
        Some(())
    }

    pub(super) fn rename_column(&mut self, old: &str, new: &str) {
        for columns in self.generated.values_mut().chain([&mut self.columns, &mut self.timestamps]) {
            if columns.remove(old) {
                columns.insert(new.to_owned());
            }
        }
        let in_references = self.references.iter_mut().flat_map(|reference| &mut reference.columns);
        for column in in_references.chain(&mut self.key).filter(|column| *column == old) {
            new.clone_into(column);
        }
        self.renamed.push((old.to_owned(), new.to_owned()));
    }
}

fn reference(name: String, columns: Vec<String>, target: &[&str]) -> Option<Reference> {
    let (parent, rest) = split_name(target)?;
    let options = rest.split(|word| *word == "references").next()?;
    Some(Reference {
        name: Some(name),
        columns,
        parent: parent.to_owned(),
        parent_columns: if let ["(", columns @ ..] = options { names(columns) } else { Vec::new() },
        on_delete: action(options, "delete")?,
        on_update: action(options, "update")?,
    })
}

fn action(options: &[&str], event: &str) -> Option<Action> {
    match after(options, &["on", event]) {
        None | Some(["restrict" | "no", ..]) => Some(Action::Nothing),
        Some(["cascade", ..]) => Some(Action::Cascade),
        Some(["set", ..]) => Some(Action::Reset),
        Some(_) => None,
    }
}

fn names(words: &[&str]) -> Vec<String> {
    list(words).iter().filter_map(|element| element.first()).map(ToString::to_string).collect()
}
