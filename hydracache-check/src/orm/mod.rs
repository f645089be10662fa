//! Turns the queries of Diesel and SeaORM into the same uses and changes as SQL strings.
//!
//! The `catalog` holds the program's tables and types. `flow` walks one function and gives each expression a
//! `value`. It asks `diesel` and `sea` what a path or a call means, and they record that in `findings`.
//! `proofs` then adds the ids.

mod catalog;
mod diesel;
mod findings;
mod flow;
mod generic_helpers;
mod proofs;
mod sea;
mod spare_sql;
mod trace;
mod value;

use self::catalog::{Catalog, settings};
use self::flow::{Flow, Orm};
pub(crate) use self::proofs::drop_outdated;
use self::spare_sql::has_spare_sql;
use self::value::{TableId, Value};
use crate::model::completion::Execution;
use crate::model::effects::Effects;
use crate::schema::Schema;
use crate::source::{FunctionKind, Source, name_of};

/// Adds each function's ORM statements to `effects`, and the keys that the ORMs declare to `schema`.
pub(crate) fn read(source: &Source, schema: &mut Schema, effects: &mut [Effects]) {
    let mut catalog = Catalog::new(source);
    diesel::declare_tables(&mut catalog);
    sea::declare_entities(&mut catalog);
    let mut orms: Vec<&dyn Orm> = Vec::new();
    if catalog.has_diesel {
        orms.push(&diesel::Diesel);
    }
    if catalog.has_sea {
        orms.push(&sea::SeaOrm);
    }
    let has_migrations = sea::has_migrations(source);
    if orms.is_empty() && !has_migrations {
        return;
    }
    // Each step below uses what the earlier ones have declared.
    catalog.index_functions();
    if has_migrations {
        sea::declare_migrations(&catalog, schema);
    }
    if orms.is_empty() {
        return;
    }
    sea::declare_relations(&mut catalog, schema);
    sea::declare_hooks(&mut catalog, schema);
    catalog.complete(schema);
    declare_entity_tables(&catalog, schema);
    generic_helpers::declare_helpers(&mut catalog, &orms, schema, effects);

    let unexpanded = catalog.unexpanded_item_macros();
    let has_strings: Vec<_> =
        source.functions.iter().zip(&*effects).map(|(function, own)| has_spare_sql(function, own)).collect();
    for (id, function) in source.functions.iter().enumerate() {
        // A migration runs before anything is cached, and a declaration runs no query.
        if function.is_migration() || diesel::is_declaration(function) || sea::is_declaration(function) {
            continue;
        }
        let own = &mut effects[id];
        let mut flow = Flow::new(&orms, &catalog, schema, function);
        flow.has_sql_strings = has_strings[id] || own.callees.iter().any(|&callee| has_strings[callee]);
        let result = flow.run();
        // The fix belongs to the caller that runs the statement, or whose write runs the hook.
        if matches!(result, Value::Write(_)) || sea::is_hook(function) {
            own.completion.execution = Execution::ByCaller;
        }
        if function.kind == FunctionKind::Macro && unexpanded.contains(&function.name) {
            flow.findings.unknown_write("a call of this macro cannot be expanded");
        }
        if catalog.generic_writes.contains_key(&id) {
            flow.findings.writes.retain(|write| write.table.is_some());
        }
        flow.findings.has_loose_columns |= result.has_columns();
        proofs::add(&mut flow, id, effects);
        let own = &mut effects[id];
        own.signs.may_read_more |= flow.findings.may_call_routine;
        own.signs.has_loose_fragment = flow.findings.has_fragment && flow.findings.queries.is_empty();
        let followed = flow.callees.generic.clone();
        flow.callees.correct(own, source);
        flow.findings.add_to(own, &catalog);
        generic_helpers::add_doubts(&catalog, id, &followed, own);
    }
}

/// The table that a type of either ORM stands for, or whose rows it holds.
fn table_of_row(catalog: &Catalog<'_>, row: &Value) -> Option<TableId> {
    row.entity().or_else(|| diesel::row_table(catalog, row))
}

/// An entity's name need not be like that of its table, as with `oven` for the rows of `kilns`.
fn declare_entity_tables(catalog: &Catalog<'_>, schema: &mut Schema) {
    for (module, item) in catalog.source.items() {
        let syn::Item::Struct(item) = item else { continue };
        if !settings::has(&item.attrs, "HydraCacheEntity") {
            continue;
        }
        let path = catalog.source.path_in(module, &name_of(&item.ident));
        let row = catalog.type_at(&path).unwrap_or_default();
        if let Some(table) = table_of_row(catalog, &row) {
            schema.entity_tables.insert(path, catalog.tables[table].name.clone());
        }
    }
}
