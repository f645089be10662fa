//! Turns the findings into the statements that the comparison knows.

use super::{Findings, Part, Write};
use crate::model::effects::{ALL, Change, Doubt, Effects, Kind, Names, Statement, Use, all_columns};
use crate::orm::catalog::Catalog;
use crate::orm::value::{TableId, Value, Verb};

impl Findings {
    pub(crate) fn add_to(mut self, effects: &mut Effects, catalog: &Catalog<'_>) {
        // A consumed query lives on in its copy, which may select fewer columns.
        self.queries.retain(|query| !query.is_consumed && !query.parts.is_empty());
        self.add_loose_columns();
        if self.has_unknown_columns && self.queries.is_empty() && self.writes.is_empty() {
            self.unknown_read("the columns of an SQL fragment");
        }

        let statements = &mut effects.statements;
        for query in &self.queries {
            let uses = query.parts.iter().map(|part| self.use_of(part, catalog)).collect();
            statements.push(Statement { line: query.line, uses, ..Statement::default() });
        }
        for table in std::mem::take(&mut self.fragment_tables) {
            let uses = vec![Use { table, columns: all_columns(), ..Use::default() }];
            statements.push(Statement { line: self.line, uses, ..Statement::default() });
        }
        for write in std::mem::take(&mut self.writes) {
            self.line = write.line;
            let Some(table) = write.table else {
                if write.helpers.is_empty() {
                    self.unknown_write("its table is unknown");
                } else {
                    self.doubts.push((write.line, Doubt::UnknownArgument { helpers: write.helpers }));
                }
                continue;
            };
            let Some(kind) = self.kind_of(&write, table, catalog) else { continue };
            let Write { line, before, mut after, returned, refused, helpers, .. } = write;
            // A model has its key too, but an update does not write it.
            after.retain(|column, _| !matches!(&kind, Kind::Update(set) if !set.contains(column)));
            let change = Change { before, after, refused, ..Change::new(&catalog.tables[table].name, kind) };
            if write.may_delete_more {
                let changes = vec![change.clone()];
                effects.possible.push(Statement { line, changes, ..Statement::default() });
            }
            let changes = vec![Change { returned, ..change }];
            statements.push(Statement { line, changes, helpers, ..Statement::default() });
        }
        self.doubts.dedup();
        for (line, doubt) in self.doubts {
            statements.push(Statement { line, doubts: vec![doubt], ..Statement::default() });
        }
    }

    /// A helper may build only a condition or a selection. Its callers read those columns.
    fn add_loose_columns(&mut self) {
        for table in self.mentions.keys().copied().collect::<Vec<_>>() {
            let is_read = self.queries.iter().flat_map(|query| &query.parts).any(|part| part.table == table);
            let is_written = self.writes.iter().any(|write| write.table == Some(table));
            if !is_read && !is_written {
                self.query(vec![Part::given(table)], Value::Unknown);
            }
        }
    }

    fn use_of(&self, part: &Part, catalog: &Catalog<'_>) -> Use {
        let mut columns = &part.used.columns | &part.used.selectors;
        let mut filters = part.used.selectors.clone();
        if let Some(mentions) = self.mentions.get(&part.table) {
            columns.extend(mentions.columns.iter().cloned());
            filters.extend(mentions.filters.iter().cloned());
        }
        if part.selects_all || self.has_unknown_columns {
            columns.insert(ALL.to_owned());
        }
        let table = &catalog.tables[part.table];
        filters.extend(table.columns.values().filter(|name| self.fragment_words.contains(*name)).cloned());
        let chooses_rows = !filters.is_empty();
        Use { table: table.name.clone(), chooses_rows, columns, filters, ..part.used.clone() }
    }

    fn kind_of(&self, write: &Write, table: TableId, catalog: &Catalog<'_>) -> Option<Kind> {
        let columns: Names = match write.verb {
            Verb::Insert => return Some(Kind::Insert),
            Verb::Delete => return Some(Kind::Delete),
            Verb::UpdateOnConflict if self.upserted.is_empty() => return None,
            Verb::UpdateOnConflict => self.upserted.clone(),
            // The function that runs it may set more columns.
            Verb::Update if !write.is_run => all_columns(),
            Verb::Update => write.columns.clone(),
            // A model's primary key only finds the row.
            Verb::UpdateModel => {
                let mut assigned = self.assigned.get(&table).cloned().unwrap_or_default();
                match &write.assigned {
                    Some(own) if assigned.contains(ALL) => assigned.clone_from(own),
                    Some(own) => assigned.retain(|name| own.contains(name)),
                    None => {}
                }
                let assigned = assigned.iter().chain(&write.columns);
                assigned.filter(|name| !catalog.tables[table].key.contains(name)).cloned().collect()
            }
        };
        // Nobody updates no column, so the check has missed them.
        let are_known = !columns.is_empty() && !columns.contains(ALL);
        Some(Kind::Update(if are_known { columns } else { all_columns() }))
    }
}
