//! Reads how entities are related: `Relation`, dense fields, `Related` and `Linked`.

use syn::{Attribute, Expr, Item, Pat, Stmt};

use super::entities::holds_rows;
use super::routes::action;
use super::{SeaOrm, spelling, sql_name};
use crate::orm::catalog::{Catalog, Library, Scope, settings};
use crate::orm::flow::Flow;
use crate::orm::value::{JoinCondition, Relation, TableId, Value};
use crate::schema::Schema;
use crate::source::{Function, name_of, words};

/// The entity that declares a relation. Only a child's columns are a foreign key.
#[derive(Clone, Copy, PartialEq)]
enum Side {
    Parent,
    Child,
}

pub(crate) fn declare_relations(catalog: &mut Catalog<'_>, schema: &Schema) {
    let source = catalog.source;
    for (module, item) in source.items() {
        let Some(table) = catalog.table_at(Library::SeaOrm, &source.modules[module].path) else { continue };
        let scope = Scope::of_module(module);
        match item {
            Item::Enum(item) if item.ident == "Relation" => {
                for variant in &item.variants {
                    declare_variant(catalog, scope, table, variant);
                }
            }
            Item::Struct(item) if item.ident == "Model" => {
                for field in item.fields.iter().filter(|field| holds_rows(field)) {
                    declare_field(catalog, scope, table, field);
                }
            }
            _ => {}
        }
    }
    // Each step may use what the earlier ones have declared.
    for (_, function) in source.methods("RelationTrait", "def") {
        declare_arms(catalog, schema, function);
    }
    for (_, function) in source.methods("Related", "to") {
        declare_related(catalog, schema, function);
    }
    for (_, function) in source.methods("Related", "via") {
        declare_via(catalog, schema, function);
    }
    for (_, function) in source.methods("Linked", "link") {
        if let (Some(Value::Own(path, _)), Value::Route(route)) =
            (catalog.owner_of(function), Flow::new(&[&SeaOrm], catalog, schema, function).run())
        {
            catalog.links.insert(path, route);
        }
    }
}

fn declare_variant(catalog: &mut Catalog<'_>, scope: Scope<'_>, table: TableId, variant: &syn::Variant) {
    let target =
        ["belongs_to", "has_many", "has_one"].iter().find_map(|key| settings::path(&variant.attrs, key));
    if let Some(to) = target.and_then(|path| catalog.value_of_name(scope, &path).entity()) {
        let relation = from_attributes(catalog, scope, table, to, &variant.attrs);
        let side = if settings::has(&variant.attrs, "belongs_to") { Side::Child } else { Side::Parent };
        add(catalog, &name_of(&variant.ident), relation, side);
    }
}

fn declare_field(catalog: &mut Catalog<'_>, scope: Scope<'_>, table: TableId, field: &syn::Field) {
    let Some(to) = catalog.value_of_type(scope, &field.ty).entity() else { return };
    if let Some(via) = settings::path(&field.attrs, "via") {
        // The derive looks for the junction in a sibling module.
        let path = ["super", &via[0], "Entity"].map(str::to_owned);
        if let Some(junction) = catalog.value_of_name(scope, &path).entity() {
            let route = vec![Relation::between(table, junction), Relation::between(junction, to)];
            // A loader selects a relation to the same table by its junction.
            catalog.tables[table].related.insert(if to == table { junction } else { to }, route);
        }
        return;
    }
    let relation = from_attributes(catalog, scope, table, to, &field.attrs);
    let name =
        settings::text(&field.attrs, "relation_enum").or_else(|| catalog.tables[to].path.last().cloned());
    if let Some(reverse) = settings::text(&field.attrs, "relation_reverse") {
        catalog.tables[table].relations.entry(spelling(&reverse)).or_insert(relation.reversed());
    }
    catalog.tables[table].related.entry(to).or_insert(vec![Relation::between(table, to)]);
    let is_parent = settings::has(&field.attrs, "has_many") || settings::has(&field.attrs, "has_one");
    add(catalog, &name.unwrap_or_default(), relation, if is_parent { Side::Parent } else { Side::Child });
}

fn from_attributes(
    catalog: &Catalog<'_>,
    scope: Scope<'_>,
    from: TableId,
    to: TableId,
    settings: &[Attribute],
) -> Relation {
    let condition = settings::code(settings, "on_condition")
        .map(|code| JoinCondition { module: scope.module, code: vec![Stmt::Expr(code, None)] });
    Relation {
        from,
        to,
        from_columns: columns(catalog, from, settings, "from"),
        to_columns: columns(catalog, to, settings, "to"),
        conditions: Vec::from_iter(condition),
        on_delete: action(&settings::text(settings, "on_delete").unwrap_or_default()),
        on_update: action(&settings::text(settings, "on_update").unwrap_or_default()),
    }
}

/// Reads `"Column::A"`, `"a"` or a tuple of those.
fn columns(catalog: &Catalog<'_>, table: TableId, settings: &[Attribute], key: &str) -> Vec<String> {
    let list = settings::text(settings, key).unwrap_or_default();
    let names = list.split(['(', ',', ')']).filter_map(|path| path.rsplit(':').next()).map(str::trim);
    names.filter(|name| !name.is_empty()).map(|name| sql_name(catalog, table, name).to_owned()).collect()
}

fn add(catalog: &mut Catalog<'_>, name: &str, relation: Relation, side: Side) {
    let table = &mut catalog.tables[relation.from];
    if side == Side::Child && !relation.from_columns.is_empty() {
        table.foreign_keys.push(relation.clone());
    }
    table.relations.insert(spelling(name), relation);
}

/// Reads the `match` in a handwritten `RelationTrait::def`.
fn declare_arms(catalog: &mut Catalog<'_>, schema: &Schema, function: &Function) {
    let Some(Stmt::Expr(Expr::Match(choice), _)) = function.body.stmts.last() else { return };
    for arm in &choice.arms {
        if let Pat::Path(variant) = &arm.pat
            && let Some(name) = words(&variant.path).pop()
            && let Some(relation) = single(Flow::new(&[&SeaOrm], catalog, schema, function).value(&arm.body))
        {
            add(catalog, &name, relation, Side::Child);
        }
    }
}

fn declare_related(catalog: &mut Catalog<'_>, schema: &Schema, function: &Function) {
    let Some(Value::Entity(table)) = catalog.owner_of(function) else { return };
    let Some(last) = single(Flow::new(&[&SeaOrm], catalog, schema, function).run()) else { return };
    let target = last.to;
    // If the last step starts at another table, that is the junction.
    let route = if last.from == table { vec![last] } else { vec![Relation::between(table, last.from), last] };
    catalog.tables[table].related.insert(target, route);
}

/// The step to the junction is already known, except for its custom condition.
fn declare_via(catalog: &mut Catalog<'_>, schema: &Schema, function: &Function) {
    let Some(via) = single(Flow::new(&[&SeaOrm], catalog, schema, function).run()) else { return };
    for route in catalog.tables[via.from].related.values_mut() {
        if let [first, _] = route.as_mut_slice()
            && first.to == via.to
        {
            first.conditions.extend(via.conditions.iter().cloned());
        }
    }
}

fn single(value: Value) -> Option<Relation> {
    match value {
        Value::Route(mut route) if route.len() == 1 => route.pop(),
        _ => None,
    }
}
