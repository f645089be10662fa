//! The SQL of sea-query's schema statements, as far as it concerns foreign keys.

use super::terms::Term;
use crate::source::FileId;

/// Where a migration makes a call.
#[derive(Clone, Copy)]
pub(super) struct CallPlace {
    pub(super) file: FileId,
    pub(super) line: usize,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Kind {
    AddKey,
    DropKey,
    CreateTable,
    AlterTable,
    RenameTable,
    DropTable,
}

impl Kind {
    /// The statement that the function with this path begins.
    pub(super) fn of(path: &[String]) -> Option<Self> {
        let (name, before) = path.split_last()?;
        Some(match (before.last().map_or("", String::as_str), name.as_str()) {
            ("ForeignKey", "create")
            | ("ForeignKeyCreateStatement" | "TableForeignKey", "new" | "default") => Self::AddKey,
            ("ForeignKey", "drop") | ("ForeignKeyDropStatement", "new" | "default") => Self::DropKey,
            ("Table", "create") | ("TableCreateStatement", "new" | "default") => Self::CreateTable,
            ("Table", "alter") | ("TableAlterStatement", "new" | "default") => Self::AlterTable,
            ("Table", "rename") | ("TableRenameStatement", "new" | "default") => Self::RenameTable,
            ("Table", "drop") | ("TableDropStatement", "new" | "default") => Self::DropTable,
            _ => return None,
        })
    }
}

#[derive(Clone)]
pub(super) struct Builder {
    pub(super) kind: Kind,
    pub(super) place: CallPlace,
    /// The name and the arguments of each method that was called on it.
    pub(super) calls: Vec<(String, Vec<Term>)>,
    /// Whether nothing has taken it since its last change.
    pub(super) is_pending: bool,
}

/// What a builder does to the schema.
pub(super) enum Step {
    /// SQL that adds or moves keys.
    Add(String),
    /// SQL that removes keys.
    Remove(String),
    DropKey {
        table: String,
        key: String,
    },
    /// A key that may have an action, but that is not understood.
    Doubt(CallPlace),
}

impl Builder {
    /// `all` has the builders that its arguments refer to.
    pub(super) fn steps(&self, all: &[Self]) -> Vec<Step> {
        let mut steps = Vec::new();
        let table = self.last("table", 0).and_then(Term::name);
        match (self.kind, table) {
            (Kind::AddKey, _) => {
                let child = self.last("from", 0).or(self.last("from_tbl", 0));
                steps.extend(self.add_key(child.and_then(Term::name)));
            }
            (Kind::DropKey, _) => steps.extend(drop_key(table, self.last("name", 0))),
            (Kind::CreateTable, Some(table)) => {
                steps.push(Step::Add(format!(r#"create table "{table}" ()"#)));
            }
            (Kind::RenameTable, _) => steps.push(match (table, self.last("table", 1).and_then(Term::name)) {
                (Some(old), Some(new)) => Step::Add(format!(r#"alter table "{old}" rename to "{new}""#)),
                // The table's keys would stay under its old name.
                _ => Step::Doubt(self.place),
            }),
            (Kind::DropTable, _) => {
                let tables = self.calls.iter().filter_map(|(_, arguments)| arguments.first()?.name());
                steps.extend(tables.map(|table| Step::Remove(format!(r#"drop table "{table}""#))));
            }
            (Kind::CreateTable | Kind::AlterTable, _) => {}
        }
        for (method, arguments) in &self.calls {
            steps.extend(self.option(table, method, arguments, all));
        }
        steps
    }

    /// One part of a `CREATE TABLE` or an `ALTER TABLE`.
    fn option(&self, table: Option<&str>, method: &str, arguments: &[Term], all: &[Self]) -> Option<Step> {
        match (method, arguments) {
            // sea-query ignores the key's own table here.
            ("foreign_key" | "add_foreign_key", [Term::Builder(key)]) => all[*key].add_key(table),
            ("foreign_key" | "add_foreign_key", [Term::Unknown]) => Some(Step::Doubt(self.place)),
            ("drop_foreign_key" | "drop_constraint", [key]) => drop_key(table, Some(key)),
            ("drop_column" | "drop_column_if_exists", [column]) => {
                Some(Step::Remove(format!(r#"alter table "{}" drop column "{}""#, table?, column.name()?)))
            }
            ("rename_column", [old, new]) => {
                let columns = format!(r#""{}" to "{}""#, old.name()?, new.name()?);
                Some(Step::Add(format!(r#"alter table "{}" rename column {columns}"#, table?)))
            }
            _ => None,
        }
    }

    /// `None` for a key without an action, which changes no rows whatever its tables are.
    fn add_key(&self, table: Option<&str>) -> Option<Step> {
        let mut matters = false;
        for (method, arguments) in &self.calls {
            match method.as_str() {
                "name" | "from" | "from_tbl" | "from_col" | "to" | "to_tbl" | "to_col" => {}
                "on_delete" | "on_update" => matters |= arguments.iter().any(Term::may_cascade),
                // An extension trait may set an action.
                _ => return Some(Step::Doubt(self.place)),
            }
        }
        matters.then(|| self.key_as_sql(table).map_or(Step::Doubt(self.place), Step::Add))
    }

    fn key_as_sql(&self, table: Option<&str>) -> Option<String> {
        let mut parts = vec![format!(r#"alter table "{}" add"#, table?)];
        if let Some(name) = self.last("name", 0).and_then(Term::name) {
            parts.push(format!(r#"constraint "{name}""#));
        }
        parts.push(format!("foreign key ({})", self.columns("from", "from_col")?));
        let (_, arguments) = self.calls.iter().rfind(|(method, _)| method == "to" || method == "to_tbl")?;
        let parent = arguments.first()?.name()?;
        parts.push(format!(r#"references "{parent}" ({})"#, self.columns("to", "to_col")?));
        for (method, event) in [("on_delete", "delete"), ("on_update", "update")] {
            match self.last(method, 0) {
                Some(Term::Action(action)) => parts.push(format!("on {event} {action}")),
                Some(_) => return None,
                None => {}
            }
        }
        Some(parts.join(" "))
    }

    /// Each call adds its columns to those of the earlier ones.
    fn columns(&self, with_table: &str, alone: &str) -> Option<String> {
        let mut columns = Vec::new();
        for (_, arguments) in self.calls.iter().filter(|(method, _)| method == with_table || method == alone)
        {
            columns.extend(arguments.last()?.names()?.iter().map(|name| format!(r#""{name}""#)));
        }
        Some(columns.join(", "))
    }

    /// An argument of the last call of `method`, which replaces the earlier ones.
    fn last(&self, method: &str, argument: usize) -> Option<&Term> {
        self.calls.iter().rfind(|(name, _)| name == method)?.1.get(argument)
    }
}

/// A drop that is not understood leaves the key, which can only report too much.
fn drop_key(table: Option<&str>, key: Option<&Term>) -> Option<Step> {
    Some(Step::DropKey { table: table?.to_lowercase(), key: key?.name()?.to_lowercase() })
}
