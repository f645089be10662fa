//! The code in the database: triggers, rules, functions and procedures.

use std::collections::BTreeSet;

use super::scripts::Definition;
use super::{Place, Schema};
use crate::tokens::{HOLE, STRING, after, is_name, list, split_name};

/// A trigger, or a rule of PostgreSQL.
pub(crate) struct Trigger {
    /// `trigger` or `rule`.
    pub(crate) kind: String,
    pub(crate) name: String,
    /// A [`HOLE`] if a block computes the table. The trigger may then be on each table.
    pub(crate) table: String,
    /// It runs after the write, so the row that it returns is ignored.
    pub(crate) is_after: bool,
    pub(crate) on_insert: bool,
    /// `*` stands for each column.
    pub(crate) on_update_of: BTreeSet<String>,
    pub(crate) on_delete: bool,
    pub(crate) code: Code,
    pub(crate) place: Place,
}

impl Trigger {
    pub(crate) fn runs(&self, function: &str) -> bool {
        matches!(&self.code, Code::Function { name, .. } if name == function)
    }
}

pub(crate) enum Code {
    Body(String),
    /// It is looked up last, because a later migration may replace the function.
    Function {
        name: String,
        first_argument: Option<String>,
    },
}

/// A function or a procedure.
pub(crate) struct Routine {
    /// They tell overloads apart.
    parameters: Vec<String>,
    pub(crate) body: String,
    /// Its language, unless that is SQL or PL/pgSQL.
    pub(crate) foreign_language: Option<String>,
    /// PostgreSQL does not let a `STABLE` or `IMMUTABLE` function write.
    pub(crate) may_write: bool,
    /// Whether a query can use its result.
    has_value: bool,
    pub(crate) place: Place,
}

impl Schema {
    pub(crate) fn routines_named(&self, name: &str) -> impl Iterator<Item = &Routine> {
        self.routines.get(name).into_iter().flatten()
    }

    /// The functions that a query can call, and that may read rows.
    pub(crate) fn reading_routines(&self) -> Vec<&str> {
        let is_source =
            |word: &str| word == "execute" || self.knows(word) || self.routines.contains_key(word);
        let may_read = |routine: &Routine| {
            let body = routine.body.to_lowercase();
            routine.foreign_language.is_some()
                || body.split(|letter: char| !letter.is_alphanumeric() && letter != '_').any(is_source)
        };
        let is_reading = |routine: &Routine| routine.has_value && may_read(routine);
        let reading = self.routines.iter().filter(|(_, overloads)| overloads.iter().any(is_reading));
        reading.map(|(name, _)| &**name).collect()
    }

    /// `rest` follows the name. Without `OR REPLACE`, a second definition is for another database.
    pub(super) fn create_trigger(
        &mut self,
        statement: &Definition,
        kind: &str,
        name: &str,
        rest: &[&str],
    ) -> Option<()> {
        // The triggers of a change feed write only to its outbox.
        if name.starts_with("hydracache_") {
            return Some(());
        }
        let (events, target) =
            rest.split_at(rest.iter().position(|word| *word == if kind == "rule" { "to" } else { "on" })?);
        let (table, action) = split_name(&target[1..])?;
        let on_update_of = match after(events, &["update"]) {
            Some(["of", columns @ ..]) => {
                let columns = columns.iter().take_while(|word| **word != "or");
                columns.filter(|word| **word != ",").map(|word| word.replace(HOLE, "*")).collect()
            }
            _ if events.contains(&"update") || events.contains(&HOLE) => BTreeSet::from(["*".to_owned()]),
            _ => BTreeSet::new(),
        };
        let trigger = Trigger {
            kind: kind.to_owned(),
            name: name.to_owned(),
            table: table.to_owned(),
            is_after: events.first() == Some(&"after"),
            on_insert: events.iter().any(|event| matches!(*event, "insert" | HOLE)),
            on_update_of,
            on_delete: events.iter().any(|event| matches!(*event, "delete" | "truncate" | HOLE)),
            code: code(statement, action)?,
            place: statement.place.clone(),
        };
        if after(statement.words, &["create", "or", "replace"]).is_some() && !self.only_adds {
            self.drop_trigger(name, target);
        }
        self.triggers.push(trigger);
        Some(())
    }

    /// Only PostgreSQL names the table, because only there two tables may have triggers with the same name.
    pub(super) fn drop_trigger(&mut self, name: &str, rest: &[&str]) {
        let table = rest.get(1..).and_then(split_name).map(|(table, _)| table);
        if name != HOLE && table != Some(HOLE) {
            self.triggers.retain(|own| own.name != name || table.is_some_and(|table| own.table != table));
        }
    }

    pub(super) fn create_routine(
        &mut self,
        statement: &Definition,
        kind: &str,
        name: &str,
        rest: &[&str],
    ) -> Option<()> {
        let (parameters, rest) = split_parameters(rest)?;
        let quoted = rest.windows(2).position(|pair| pair == ["as", STRING]).map(|at| &rest[at..]);
        let language = after(rest, &["language"]).filter(|_| quoted.is_some()).and_then(|rest| match rest {
            [STRING, ..] => statement.first_string(rest).map(|language| language.to_lowercase()),
            _ => rest.first().map(ToString::to_string),
        });
        let routine = Routine {
            parameters,
            body: match quoted {
                Some(body) => statement.first_string(body)?,
                None => statement.text_of(rest).to_owned(),
            },
            foreign_language: language.filter(|language| !matches!(&**language, "sql" | "plpgsql")),
            may_write: quoted.is_none() || !rest.iter().any(|word| matches!(*word, "stable" | "immutable")),
            has_value: kind == "function"
                && !matches!(after(rest, &["returns"]), Some(["trigger" | "void", ..])),
            place: statement.place.clone(),
        };
        let overloads = self.routines.entry(name.to_owned()).or_default();
        overloads.retain(|own| self.only_adds || own.parameters != routine.parameters);
        overloads.push(routine);
        if after(rest, &["returns", "trigger"]).is_none() {
            self.not_followed.insert(format!("{kind} {name}"));
        }
        Some(())
    }

    /// With several overloads all stay, because `DROP` may spell the parameters in another way.
    pub(super) fn drop_routine(&mut self, kind: &str, name: &str, rest: &[&str]) {
        let count = split_parameters(rest).map(|(parameters, _)| parameters.len());
        let overloads: Vec<_> = self.routines_named(name).collect();
        if !matches!(overloads[..], [only] if count.is_none_or(|count| count == only.parameters.len())) {
            return;
        }
        self.routines.remove(name);
        self.not_followed.remove(&format!("{kind} {name}"));
        if rest.last() == Some(&"cascade") {
            self.triggers.retain(|own| !own.runs(name));
        }
    }

    /// A trigger keeps its function under the new name.
    pub(super) fn rename_routine(&mut self, old: &str, new: &str) {
        let overloads = self.routines.remove(old).unwrap_or_default();
        self.routines.entry(new.to_owned()).or_default().extend(overloads);
        for trigger in &mut self.triggers {
            if let Code::Function { name, .. } = &mut trigger.code
                && name == old
            {
                new.clone_into(name);
            }
        }
    }
}

/// `action` follows the trigger's table.
fn code(statement: &Definition, action: &[&str]) -> Option<Code> {
    let call = after(action, &["execute", "function"]).or_else(|| after(action, &["execute", "procedure"]));
    let Some(call) = call else {
        return (!action.is_empty()).then(|| Code::Body(statement.text_of(action).to_owned()));
    };
    let (name, arguments) = split_name(call)?;
    let first_argument = match arguments {
        ["(", STRING, ..] => statement.first_string(arguments).map(|argument| argument.to_lowercase()),
        ["(", argument, ..] if is_name(argument) => Some((*argument).to_owned()),
        _ => None,
    };
    Some(Code::Function { name: name.to_owned(), first_argument })
}

/// The parameters at the start of the words, and the words after them.
fn split_parameters<'a>(words: &'a [&'a str]) -> Option<(Vec<String>, &'a [&'a str])> {
    let ["(", inside @ ..] = words else { return None };
    let parameters = list(inside);
    let length = parameters.iter().map(|parameter| parameter.len() + 1).sum();
    let parameters = parameters.iter().filter(|parameter| !parameter.is_empty());
    Some((parameters.map(|parameter| parameter.join(" ")).collect(), inside.get(length..)?))
}
