//! Reads `table!`, `view!`, `joinable!` and `alias!`.

use syn::ext::IdentExt;
use syn::parse::ParseStream;
use syn::{Attribute, Ident, Token};

use crate::orm::catalog::{Catalog, Library, Table, settings};
use crate::orm::value::{Relation, TableId};
use crate::source::{ModuleId, Source, name_of, words};

pub(crate) fn declare_tables(catalog: &mut Catalog<'_>) {
    let source = catalog.source;
    for (module, call) in calls_of(source, "table").chain(calls_of(source, "view")) {
        // Other crates have macros with these names.
        if let Ok((name, table)) = call.parse_body_with(table) {
            catalog.add_table(source.path_in(module, &name), table);
        }
    }
    for (module, call) in calls_of(source, "joinable") {
        if let Some(key) = foreign_key(catalog, module, call) {
            catalog.tables[key.from].foreign_keys.push(key);
        }
    }
    for (module, call) in calls_of(source, "alias") {
        for (name, table) in aliases(catalog, module, call) {
            catalog.aliases.insert(source.path_in(module, &name), table);
        }
    }
}

fn calls_of<'a>(source: &'a Source, name: &str) -> impl Iterator<Item = (ModuleId, &'a syn::Macro)> {
    source.items().filter_map(move |(module, item)| match item {
        syn::Item::Macro(item) if item.mac.path.segments.last()?.ident == name => Some((module, &item.mac)),
        _ => None,
    })
}

pub(super) fn table_named(catalog: &Catalog<'_>, module: ModuleId, path: &[String]) -> Option<TableId> {
    catalog.source.resolve(module, path).iter().find_map(|path| catalog.table_at(Library::Diesel, path))
}

/// Parses `use ..; schema.name (key) { column -> Type, .. }`, and returns the Rust name too.
fn table(input: ParseStream<'_>) -> syn::Result<(String, Table)> {
    while input.fork().parse::<syn::ItemUse>().is_ok() {
        input.parse::<syn::ItemUse>()?;
    }
    let (name, sql_name) = names(input)?;
    let mut key = vec!["id".to_owned()];
    if input.peek(syn::token::Paren) {
        let list;
        syn::parenthesized!(list in input);
        key = list.parse_terminated(Ident::parse_any, Token![,])?.iter().map(name_of).collect();
    }
    let body;
    syn::braced!(body in input);
    let columns = body.parse_terminated(column, Token![,])?;
    let order = columns.iter().map(|(_, name)| name.clone()).collect();
    let columns = columns.into_iter().collect();
    let mut table = Table { library: Library::Diesel, name: sql_name, columns, order, ..Table::default() };
    table.key = key.iter().filter_map(|name| table.columns.get(name).cloned()).collect();
    Ok((name, table))
}

fn column(input: ParseStream<'_>) -> syn::Result<(String, String)> {
    let names = names(input)?;
    input.parse::<Token![->]>()?;
    input.parse::<syn::Type>()?;
    Ok(names)
}

/// The Rust name and the SQL name.
fn names(input: ParseStream<'_>) -> syn::Result<(String, String)> {
    let settings = Attribute::parse_outer(input)?;
    let mut name = Ident::parse_any(input)?;
    if input.parse::<Option<Token![.]>>()?.is_some() {
        name = Ident::parse_any(input)?;
    }
    let sql_name = settings::text(&settings, "sql_name").unwrap_or_else(|| name_of(&name));
    Ok((name_of(&name), sql_name.to_lowercase()))
}

fn foreign_key(catalog: &Catalog<'_>, module: ModuleId, call: &syn::Macro) -> Option<Relation> {
    let (child, parent, column) = call.parse_body_with(joinable).ok()?;
    let child = table_named(catalog, module, &words(&child))?;
    let parent = table_named(catalog, module, &words(&parent))?;
    Some(Relation {
        from_columns: vec![catalog.tables[child].columns.get(&name_of(&column))?.clone()],
        to_columns: catalog.tables[parent].key.clone(),
        ..Relation::between(child, parent)
    })
}

/// Parses `child -> parent (column)`.
fn joinable(input: ParseStream<'_>) -> syn::Result<(syn::Path, syn::Path, Ident)> {
    let child = syn::Path::parse_mod_style(input)?;
    input.parse::<Token![->]>()?;
    let parent = syn::Path::parse_mod_style(input)?;
    let column;
    syn::parenthesized!(column in input);
    Ok((child, parent, Ident::parse_any(&column)?))
}

/// Reads each `table as name` and `const NAME: Alias<..> = table as name`.
pub(super) fn aliases(catalog: &Catalog<'_>, module: ModuleId, call: &syn::Macro) -> Vec<(String, TableId)> {
    let tokens: Vec<_> = call.tokens.clone().into_iter().map(|token| token.to_string()).collect();
    let mut aliases = Vec::new();
    for entry in tokens.split(|token| token == "," || token == ";") {
        let Some(keyword) = entry.iter().position(|token| token == "as") else { continue };
        let start = entry[..keyword].iter().position(|token| token == "=").map_or(0, |at| at + 1);
        let path: Vec<_> = entry[start..keyword].iter().filter(|token| *token != ":").cloned().collect();
        let before_name = entry.iter().position(|token| token == "const").unwrap_or(keyword);
        aliases.extend(entry.get(before_name + 1).cloned().zip(table_named(catalog, module, &path)));
    }
    aliases
}
