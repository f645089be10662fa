//! Reads the tables and columns of entities in the compact, dense and expanded formats.

use std::collections::BTreeMap;

use heck::ToSnakeCase;
use syn::{Expr, Item, Lit, Stmt};

use super::spelling;
use crate::orm::catalog::{Catalog, Library, Table, settings};
use crate::source::{ModuleId, Source, last_word, name_of};

pub(crate) fn declare_entities(catalog: &mut Catalog<'_>) {
    let source = catalog.source;
    for (module, name) in table_names(source) {
        let module = &source.modules[module];
        let mut table = Table { library: Library::SeaOrm, name: name.to_lowercase(), ..Table::default() };
        add_columns(&mut table, &module.items);
        catalog.add_table(module.path.clone(), table);
    }
    for (module, item) in source.items() {
        if let Item::Enum(item) = item
            && let Some(table) = identifiers(item)
        {
            catalog.add_table(source.path_in(module, &name_of(&item.ident)), table);
        }
    }
}

fn table_names(source: &Source) -> BTreeMap<ModuleId, String> {
    let mut names = BTreeMap::new();
    for (module, item) in source.items() {
        if let Item::Struct(item) = item
            && (item.ident == "Model" || item.ident == "Entity")
            && (settings::has(&item.attrs, "DeriveEntityModel") || settings::has(&item.attrs, "DeriveEntity"))
            && let Some(name) = settings::text(&item.attrs, "table_name")
        {
            names.insert(module, name);
        }
    }
    for (_, function) in source.methods("EntityName", "table_name") {
        if let [Stmt::Expr(Expr::Lit(syn::ExprLit { lit: Lit::Str(name), .. }), None)] =
            &function.body.stmts[..]
        {
            names.insert(function.module, name.value());
        }
    }
    names
}

fn add_columns(table: &mut Table, items: &[Item]) {
    for item in items {
        if let Item::Struct(model) = item
            && model.ident == "Model"
        {
            let case = settings::text(&model.attrs, "rename_all");
            for field in &model.fields {
                add_field(table, field, case.as_deref());
            }
        }
    }
    // Only the expanded format has these enums.
    for variant in variants(items, "Column") {
        let name = name_of(&variant.ident);
        let sql_name = settings::text(&variant.attrs, "column_name").unwrap_or_else(|| name.to_snake_case());
        let of_field = table.columns.insert(spelling(&name), sql_name.to_lowercase());
        if of_field.is_some_and(|own| table.nullable_columns.contains(&own)) {
            table.nullable_columns.insert(sql_name.to_lowercase());
        }
    }
    for variant in variants(items, "PrimaryKey") {
        table.key.extend(table.columns.get(&spelling(&name_of(&variant.ident))).cloned());
    }
}

fn add_field(table: &mut Table, field: &syn::Field, case: Option<&str>) {
    let Some(name) = field.ident.as_ref().map(name_of) else { return };
    if holds_rows(field) {
        table.nested_fields.insert(name);
        return;
    }
    if settings::has(&field.attrs, "ignore") {
        return;
    }
    let variant = settings::text(&field.attrs, "enum_name").unwrap_or_else(|| name.clone());
    // SQL names are compared in lower case, so only the separator of a case matters.
    let sql_name = match (settings::text(&field.attrs, "column_name"), case) {
        (Some(given), _) => given.to_lowercase(),
        (None, None) => variant.to_snake_case(),
        (None, Some(case)) if case.to_lowercase().contains("snake") => name.to_snake_case(),
        (None, Some(case)) if case.contains('-') => name.to_snake_case().replace('_', "-"),
        (None, Some("title_case")) => name.to_snake_case().replace('_', " "),
        (None, Some(_)) => spelling(&name),
    };
    if settings::has(&field.attrs, "primary_key") {
        table.key.push(sql_name.clone());
    }
    if settings::has(&field.attrs, "save_as") || settings::has(&field.attrs, "select_as") {
        table.cast_columns.insert(sql_name.clone());
    }
    if type_name(field) == "Option" || settings::has(&field.attrs, "nullable") {
        table.nullable_columns.insert(sql_name.clone());
    }
    table.columns.insert(spelling(&variant), sql_name.clone());
    table.columns.insert(spelling(&name), sql_name);
}

/// Whether the field is a relation in the dense format.
pub(super) fn holds_rows(field: &syn::Field) -> bool {
    matches!(&*type_name(field), "HasOne" | "HasMany" | "BelongsTo")
}

fn type_name(field: &syn::Field) -> String {
    if let syn::Type::Path(declared) = &field.ty { last_word(&declared.path) } else { String::new() }
}

fn variants<'a>(items: &'a [Item], name: &str) -> impl Iterator<Item = &'a syn::Variant> {
    let found = items.iter().find_map(|item| match item {
        Item::Enum(item) if item.ident == name => Some(&item.variants),
        _ => None,
    });
    found.into_iter().flatten()
}

/// Reads sea-query's `enum Users { Table, Id, .. }`.
fn identifiers(item: &syn::ItemEnum) -> Option<Table> {
    let marker = item.variants.iter().find(|variant| variant.ident == "Table")?;
    if !["Iden", "IdenStatic", "DeriveIden"].iter().any(|derive| settings::has(&item.attrs, derive)) {
        return None;
    }
    // SeaORM's derive accepts an `iden` on the enum, but does not use it.
    let ignores_own_name = settings::has(&item.attrs, "DeriveIden");
    let name = renamed(&marker.attrs)
        .or_else(|| renamed(&item.attrs).filter(|_| !ignores_own_name))
        .unwrap_or_else(|| name_of(&item.ident).to_snake_case());
    let mut table = Table { library: Library::SeaQuery, name, ..Table::default() };
    for variant in &item.variants {
        let name = name_of(&variant.ident);
        let sql_name = renamed(&variant.attrs).unwrap_or_else(|| name.to_snake_case());
        table.columns.insert(spelling(&name), sql_name);
    }
    Some(table)
}

fn renamed(settings: &[syn::Attribute]) -> Option<String> {
    let name = settings::text(settings, "iden").or_else(|| settings::text(settings, "rename"))?;
    Some(name.to_lowercase())
}
