//! Adds the tables behind the views that a statement mentions, and behind its row-level policies.

use std::collections::HashMap;

use crate::model::effects::{ALL, Change, Effects, Kind, Names, ReturnedRows, Statement, Use, all_columns};
use crate::schema::Schema;
use crate::sql::{self, Reading};

pub(crate) struct Views<'a> {
    schema: &'a Schema,
    queries: HashMap<&'a str, Vec<Reading>>,
    /// The conditions of each table's policies, as views.
    policies: HashMap<&'a str, Vec<Reading>>,
}

impl<'a> Views<'a> {
    pub(crate) fn of(schema: &'a Schema) -> Self {
        let mut queries = HashMap::new();
        for (name, texts) in &schema.views {
            queries.insert(&**name, texts.iter().map(|text| sql::read_view(text, schema)).collect());
        }
        let mut policies = HashMap::<_, Vec<_>>::new();
        for (name, table) in &schema.tables {
            for condition in table.policies.values() {
                let view = format!("create view policy as select 1 from \"{name}\" where {condition}");
                policies.entry(&**name).or_default().push(sql::read_view(&view, schema));
            }
        }
        Self { schema, queries, policies }
    }

    /// Adds the clocks of the views and policies that the function reads through. What a policy reads is only
    /// possible, because policies do not apply to a table's owner.
    pub(crate) fn add_conditions(&self, effects: &mut Effects) {
        for statement in effects.statements.iter().filter(|statement| !statement.uses.is_empty()) {
            let mut asked = Statement { line: statement.line, ..Statement::default() };
            let mut waiting: Vec<_> = statement.uses.iter().map(|used| used.table.clone()).collect();
            let mut seen = Names::new();
            while let Some(table) = waiting.pop() {
                if !seen.insert(table.clone()) {
                    continue;
                }
                let policies = self.policies.get(&*table).into_iter().flatten();
                for reading in self.queries.get(&*table).into_iter().flatten().chain(policies.clone()) {
                    effects.signs.clock = effects.signs.clock.take().or_else(|| reading.clock.clone());
                    effects.signs.may_read_more |= reading.calls_routine;
                }
                let known = asked.uses.len();
                for policy in policies {
                    self.add_policy(policy, &mut asked);
                }
                waiting.extend(asked.uses[known..].iter().map(|used| used.table.clone()));
            }
            asked.doubts.clear();
            effects.possible.extend((!asked.is_empty()).then_some(asked));
        }
    }

    fn add_policy(&self, policy: &Reading, asked: &mut Statement) {
        for (at, used) in policy.statement.uses.iter().enumerate() {
            // The query itself decides whether a new row of the policy's own table concerns it.
            let mut used = Use { by_key: used.by_key || at == 0, ..used.clone() };
            self.apply_renames(&mut used);
            self.add_use(used, asked, &mut Vec::new());
        }
    }

    pub(crate) fn add_tables(&self, statement: &mut Statement) {
        for used in std::mem::take(&mut statement.uses) {
            self.add_use(used, statement, &mut Vec::new());
        }
        self.add_changes_behind(&mut statement.changes);
    }

    /// A write to a view changes its main table.
    pub(crate) fn add_changes_behind(&self, changes: &mut Vec<Change>) {
        for Change { table, kind, made_by, .. } in changes.clone() {
            if self.queries.contains_key(&*table) {
                let mut behind = Statement::default();
                self.add_use(Use { table, ..Use::default() }, &mut behind, &mut Vec::new());
                let kind = if let Kind::Update(_) = kind { Kind::Update(all_columns()) } else { kind };
                changes.push(Change { made_by, ..Change::new(&behind.uses[0].table, kind) });
            }
        }
    }

    /// `open` has the views around this one, because a view may mention itself.
    fn add_use(&self, mut outer: Use, statement: &mut Statement, open: &mut Vec<String>) {
        if self.schema.tables.get(&outer.table).is_some_and(|table| table.is_virtual) {
            outer.columns = all_columns();
            outer.filters.insert(ALL.to_owned());
            outer.rows = None;
        }
        // A policy is a further filter, so a change of its columns may bring in a row.
        if self.policies.contains_key(&*outer.table) {
            outer.rows = None;
        }
        if let Some(definitions) = self.queries.get(&*outer.table)
            && !open.contains(&outer.table)
        {
            open.push(outer.table.clone());
            for view in definitions {
                for at in 0..view.statement.uses.len() {
                    self.add_use(self.use_behind(&outer, view, at), statement, open);
                }
                statement.doubts.extend(view.statement.doubts.iter().cloned());
            }
            open.pop();
        }
        statement.uses.push(outer);
    }

    /// One of the view's uses, with the conditions of the query that reads the view.
    fn use_behind(&self, outer: &Use, view: &Reading, at: usize) -> Use {
        let mut inner = view.statement.uses[at].clone();
        inner.bindings =
            view.links.follow(&view.statement.uses, &outer.bindings, self.schema).swap_remove(at);
        inner.selectors.extend(columns_behind(&outer.selectors, view, at));
        let filters = columns_behind(&outer.filters, view, at);
        inner.chooses_rows |= outer.chooses_rows && !filters.is_empty();
        inner.filters.extend(filters);
        inner.is_required &= outer.is_required && inner.is_summarized == Some(false);
        inner.is_summarized =
            inner.is_summarized.zip(outer.is_summarized).map(|(inner, outer)| inner || outer);
        inner.rows = outer.rows.as_ref().and_then(|rows| self.rows_behind(rows, view, at));
        self.apply_renames(&mut inner);
        inner.by_key |= self.schema.key_of(&inner.table).is_some_and(|key| inner.selectors.contains(key));
        inner
    }

    fn rows_behind(&self, outer: &ReturnedRows, view: &Reading, at: usize) -> Option<ReturnedRows> {
        let uses = &view.statement.uses;
        let mut deciding = &view.deciding.as_ref()?[at] | &view.links.behind_outputs(&outer.deciding, at)?;
        self.schema.add_new_names(self.schema.current_name(&uses[at].table), &mut deciding);
        let columns = view.links.follow_outputs(uses, &outer.columns, self.schema).swap_remove(at);
        Some(ReturnedRows { columns, deciding, is_page: outer.is_page })
    }

    fn apply_renames(&self, used: &mut Use) {
        used.table = self.schema.current_name(&used.table).to_owned();
        self.schema.add_new_names(&used.table, &mut used.columns);
        self.schema.add_new_names(&used.table, &mut used.filters);
    }
}

/// The columns of one of the view's uses that it returns under these names.
fn columns_behind(names: &Names, view: &Reading, at: usize) -> Names {
    let mut columns = Names::new();
    for output in view.outputs.iter().filter(|output| output.of_use == at) {
        if output.name == ALL {
            columns.extend(names.iter().cloned());
        } else if names.contains(&output.name) {
            columns.insert(output.column.clone());
        }
    }
    columns
}
