//! The tables, types and functions that the program declares.

mod functions;
mod generics;
pub(super) mod settings;
mod statement_macros;
mod type_values;

use std::collections::BTreeMap;

use foldhash::HashMap;

pub(crate) use self::functions::Callee;
pub(crate) use self::type_values::{Scope, is_connection_type, type_arguments};
use super::value::{Relation, TableId, Value, Verb};
use crate::model::effects::Names;
use crate::schema::{Reference, Schema};
use crate::source::{FunctionId, ItemPath, ModuleId, Source};

pub(crate) struct Catalog<'a> {
    pub(crate) source: &'a Source,
    pub(crate) has_diesel: bool,
    pub(crate) has_sea: bool,
    pub(crate) tables: Vec<Table>,
    /// The constants that Diesel's `alias!` defines.
    pub(crate) aliases: HashMap<ItemPath, TableId>,
    /// The route of each type that implements SeaORM's `Linked`.
    pub(crate) links: HashMap<ItemPath, Vec<Relation>>,
    /// What each generic helper does to the table that its caller chooses, and through which further helpers.
    pub(crate) generic_writes: BTreeMap<FunctionId, BTreeMap<Verb, Vec<FunctionId>>>,
    /// By the last word of their path.
    table_index: HashMap<String, Vec<TableId>>,
    /// The functions that turn each of the program's types into an SQL expression.
    pub(crate) conversions: HashMap<ItemPath, Vec<FunctionId>>,
    statement_macros: Names,
    /// Structs, enums and traits.
    types: HashMap<ItemPath, (ModuleId, &'a syn::Item)>,
    functions: HashMap<&'a str, functions::Namesakes<'a>>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) enum Library {
    #[default]
    Diesel,
    SeaOrm,
    SeaQuery,
}

#[derive(Debug, Default)]
pub(crate) struct Table {
    pub(crate) library: Library,
    /// The module or enum that stands for the table.
    pub(crate) path: ItemPath,
    /// The SQL name.
    pub(crate) name: String,
    /// The SQL name for each Rust name.
    pub(crate) columns: BTreeMap<String, String>,
    /// The SQL names in the order of Diesel's `table!`.
    pub(crate) order: Vec<String>,
    pub(crate) key: Vec<String>,
    /// The columns with SeaORM's `save_as` or `select_as`.
    pub(crate) cast_columns: Names,
    /// The columns that are an `Option` in SeaORM's model.
    pub(crate) nullable_columns: Names,
    pub(crate) foreign_keys: Vec<Relation>,
    /// The variants of SeaORM's `Relation` enum.
    pub(crate) relations: BTreeMap<String, Relation>,
    /// The route to each entity that is `Related` to this one.
    pub(crate) related: BTreeMap<TableId, Vec<Relation>>,
    /// The fields that hold related rows.
    pub(crate) nested_fields: Names,
    /// The methods of its `ActiveModelBehavior`.
    pub(crate) hooks: Vec<FunctionId>,
    /// The columns that each of those methods sets.
    pub(crate) hook_columns: BTreeMap<String, Names>,
}

impl Table {
    pub(crate) fn is_key(&self, column: &str) -> bool {
        self.key.iter().any(|key| key == column)
    }
}

impl<'a> Catalog<'a> {
    pub(crate) fn new(source: &'a Source) -> Self {
        Self {
            source,
            // The tables may be generated, or in another repository. Writes to them must still be listed.
            has_diesel: source.imports_from("diesel") || source.imports_from("diesel_async"),
            has_sea: source.imports_from("sea_orm"),
            tables: Vec::new(),
            aliases: HashMap::default(),
            links: HashMap::default(),
            generic_writes: BTreeMap::new(),
            table_index: HashMap::default(),
            conversions: HashMap::default(),
            statement_macros: statement_macros::statement_macros(source),
            types: source.types().filter(|(_, (_, item))| !matches!(item, syn::Item::Type(_))).collect(),
            functions: HashMap::default(),
        }
    }

    pub(crate) fn add_table(&mut self, path: ItemPath, table: Table) {
        self.has_diesel |= table.library == Library::Diesel;
        self.has_sea |= table.library == Library::SeaOrm;
        let word = path.last().cloned().unwrap_or_default();
        self.table_index.entry(word).or_default().push(self.tables.len());
        self.tables.push(Table { path, ..table });
    }

    /// The table that `path` stands for.
    pub(crate) fn table_at(&self, library: Library, path: &[String]) -> Option<TableId> {
        let namesakes = self.table_index.get(path.last()?)?;
        let mut namesakes = namesakes.iter().copied().filter(|&id| self.tables[id].library == library);
        if let Some(exact) = namesakes.clone().find(|&id| self.tables[id].path == path) {
            return Some(exact);
        }
        if !self.source.modules_at(path).is_empty() || self.types.contains_key(path) {
            return None;
        }
        // `include!` or a `cfg` can give a table a path that the source does not show.
        let first = namesakes.next()?;
        namesakes.all(|other| self.tables[other].name == self.tables[first].name).then_some(first)
    }

    /// The Diesel table whose module, `dsl` module or `columns` module is `path`.
    pub(crate) fn diesel_table_at(&self, path: &[String]) -> Option<TableId> {
        let (last, outer) = path.split_last()?;
        let is_inner = last == "dsl" || last == "columns";
        let around = if is_inner { self.table_at(Library::Diesel, outer) } else { None };
        around.or_else(|| self.table_at(Library::Diesel, path))
    }

    pub(crate) fn struct_at(&self, path: &[String]) -> Option<(ModuleId, &'a syn::ItemStruct)> {
        match self.types.get(path)? {
            (module, syn::Item::Struct(item)) => Some((*module, item)),
            _ => None,
        }
    }

    /// The struct behind a row, if it has one of these derives.
    pub(crate) fn struct_with(
        &self,
        row: &Value,
        derives: &[&str],
    ) -> Option<(ModuleId, &'a syn::ItemStruct)> {
        let Value::Own(path, _) = row else { return None };
        self.struct_at(path).filter(|(_, item)| derives.iter().any(|name| settings::has(&item.attrs, name)))
    }

    /// What a query of `table` returns by default.
    pub(crate) fn row_of(&self, table: Option<TableId>) -> Value {
        match table {
            Some(table) if self.tables[table].library == Library::SeaOrm => Value::model(table),
            _ => Value::Unknown,
        }
    }

    /// The foreign keys between two tables, each as a relation that starts at `from`.
    pub(crate) fn foreign_keys_between(&self, from: TableId, to: TableId) -> Vec<Relation> {
        let outgoing = self.tables[from].foreign_keys.iter().filter(|key| key.to == to);
        let incoming = self.tables[to].foreign_keys.iter().filter(|key| key.to == from);
        outgoing.cloned().chain(incoming.map(Relation::reversed)).collect()
    }

    /// Adds the keys that the migrations do not declare.
    pub(crate) fn complete(&self, schema: &mut Schema) {
        for table in self.tables.iter().filter(|table| table.library != Library::SeaQuery) {
            // Diesel's `joinable!` does not say what a delete does.
            schema.knows_cascades |= table.library == Library::SeaOrm;
            let is_undefined = table.library != Library::SeaOrm && !schema.defines(&table.name);
            let known = schema.tables.entry(table.name.clone()).or_default();
            known.is_undefined = is_undefined;
            known.columns.extend(table.columns.values().cloned());
            if known.key.is_empty() {
                known.key.clone_from(&table.key);
            }
            // A migration says what the database does. An entity may only repeat it.
            for key in &table.foreign_keys {
                if known.references.iter().all(|reference| reference.columns != key.from_columns) {
                    known.references.push(Reference {
                        name: None,
                        columns: key.from_columns.clone(),
                        parent: self.tables[key.to].name.clone(),
                        parent_columns: key.to_columns.clone(),
                        on_delete: key.on_delete,
                        on_update: key.on_update,
                    });
                }
            }
        }
    }
}
