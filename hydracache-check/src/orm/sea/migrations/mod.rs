//! The foreign keys that SeaORM's migrations build with sea-query.
//!
//! An entity need not repeat the action of its key, so a cascade may stand only there. `walk.rs` follows each
//! `up` into its helpers, and `builders.rs` turns what it builds into SQL. The rules for SQL then apply that.

mod builder_calls;
mod builders;
mod column_options;
mod terms;
mod walk;

use self::builders::Kind;
use self::walk::{History, Runs, Walk};
use super::is_declaration;
use crate::orm::catalog::Catalog;
use crate::schema::{Action, Reference, Schema};
use crate::source::{Function, FunctionId, Macros, Searchable, Source};

/// Whether the program may build its schema with sea-query.
pub(crate) fn has_migrations(source: &Source) -> bool {
    ["sea_orm", "sea_orm_migration", "sea_query"].iter().any(|name| source.imports_from(name))
        || source.methods("MigrationTrait", "up").next().is_some()
}

pub(crate) fn declare_migrations(catalog: &Catalog<'_>, schema: &mut Schema) {
    let source = catalog.source;
    let mut walk = Walk::new(catalog);
    // What only a `down` calls must not be taken for other code below.
    for (down, _) in source.methods("MigrationTrait", "down") {
        walk.run(down, Runs::Possibly);
    }
    walk.history = History::default();
    for (up, is_certain) in in_order(source) {
        walk.run(up, if is_certain { Runs::Certainly } else { Runs::Possibly });
    }
    for (id, function) in source.functions.iter().enumerate() {
        if !walk.visited.contains(&id) && builds_key(function) {
            walk.run(id, Runs::Possibly);
        }
    }
    merge(walk.history, schema);
}

/// Each `up`, and whether it certainly runs. The `Migrator` lists them in the order in which they run.
fn in_order(source: &Source) -> Vec<(FunctionId, bool)> {
    let mut listed = Vec::new();
    for (_, migrator) in source.methods("MigratorTrait", "migrations") {
        let paths = migrator.body.paths(Macros::Parsed);
        listed.extend(paths.iter().flat_map(|path| source.resolve(migrator.module, path)));
    }
    let mut all = Vec::new();
    for (id, up) in source.methods("MigrationTrait", "up") {
        let position = listed.iter().position(|path| path[..] == up.path[..up.path.len() - 1]);
        all.push((position.unwrap_or(usize::MAX), &source.files[up.file].shown, up.line, id));
    }
    all.sort_unstable();
    all.into_iter().map(|(position, .., id)| (id, position < listed.len() || listed.is_empty())).collect()
}

/// A program may also create its tables at the start, without a migration.
fn builds_key(function: &Function) -> bool {
    let is_of_key = |path: &Vec<String>| {
        Kind::of(path) == Some(Kind::AddKey) || path.iter().any(|word| word == "ForeignKeyAction")
    };
    !is_declaration(function) && function.body.paths(Macros::Parsed).iter().any(is_of_key)
}

/// The history is applied to an empty schema, because the real one already has the migrations' strings. So a
/// builder that drops a table cannot remove the keys that another script gives it later.
fn merge(history: History, schema: &mut Schema) {
    let mut migrated = Schema::default();
    for script in &history.scripts {
        migrated.apply_sql(script);
    }
    for (table, key) in history.dropped_keys {
        if let Some(table) = schema.tables.get_mut(&table) {
            table.references.retain(|reference| reference.name.as_ref() != Some(&key));
        }
    }
    for (name, table) in migrated.tables {
        let known = schema.tables.entry(name).or_default();
        known.is_undefined &= table.is_undefined;
        known.references.extend(table.references.into_iter().filter(has_action));
    }
    schema.computed_columns = history.computed_columns;
    schema.maybe_computed_columns = history.maybe_computed_columns;
    schema.unreadable.extend(history.unreadable);
}

/// Any other key would only hide the action that an entity declares for the same columns.
fn has_action(key: &Reference) -> bool {
    key.on_delete != Action::Nothing || key.on_update != Action::Nothing
}
