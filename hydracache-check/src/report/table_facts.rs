//! Lists what was found in each function, so that our tests can compare it with what a database sees.

use std::collections::{BTreeMap, BTreeSet};

use crate::model::effects::{Change, Doubt, Kind, Statement, Use};
use crate::program::Program;

pub(crate) fn tables(program: &Program) -> BTreeMap<String, BTreeSet<String>> {
    let mut all = BTreeMap::<_, BTreeSet<_>>::new();
    for (id, statement) in program.statements() {
        all.entry(program.names.shortest(id)).or_default().extend(facts(statement));
    }
    all
}

fn facts(statement: &Statement) -> Vec<String> {
    let mut facts = Vec::new();
    for Use { table, columns, .. } in &statement.uses {
        facts.push(format!("reads {table}"));
        facts.extend(columns.iter().map(|column| format!("reads {table}.{column}")));
    }
    for Change { table, kind, .. } in &statement.changes {
        match kind {
            Kind::Insert => facts.push(format!("inserts {table}")),
            Kind::Delete => facts.push(format!("deletes {table}")),
            Kind::Update(set) => facts.extend(set.iter().map(|column| format!("updates {table}.{column}"))),
        }
    }
    for doubt in &statement.doubts {
        facts.push(String::from(match doubt {
            Doubt::Write { .. } | Doubt::UnknownArgument { .. } | Doubt::Trigger { .. } => "unknown write",
            Doubt::Read { .. } | Doubt::UnparsedRead { .. } | Doubt::ComputedTable => "unknown read",
            Doubt::Listed { .. } => "listed",
        }));
    }
    facts
}
