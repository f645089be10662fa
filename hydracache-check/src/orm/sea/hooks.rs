//! `ActiveModelBehavior`, whose methods SeaORM calls around a write.

use super::SeaOrm;
use crate::model::effects::ALL;
use crate::orm::catalog::Catalog;
use crate::orm::flow::Flow;
use crate::orm::value::{ActiveModel, Origin, TableId, Value};
use crate::schema::Schema;
use crate::source::Function;

pub(crate) fn is_hook(function: &Function) -> bool {
    function.of_trait.as_deref() == Some("ActiveModelBehavior")
}

pub(crate) fn declare_hooks(catalog: &mut Catalog<'_>, schema: &Schema) {
    for (id, function) in catalog.source.functions.iter().enumerate() {
        if !is_hook(function) {
            continue;
        }
        let Some(Value::Active(model)) = catalog.owner_of(function) else { continue };
        catalog.tables[model.table].hooks.push(id);
        // `Default::default()` calls `new`.
        if function.name == "before_save" || function.name == "new" {
            let mut flow = Flow::new(&[&SeaOrm], catalog, schema, function);
            let result = flow.run_on(Value::Active(ActiveModel { origin: Origin::Row, ..model }));
            // A model that comes back from other code may have any field set.
            if !matches!(result, Value::Active(ActiveModel { origin: Origin::Row | Origin::New, .. })) {
                flow.findings.assign(model.table, ALL);
            }
            let columns = flow.findings.assigned.remove(&model.table).unwrap_or_default();
            catalog.tables[model.table].hook_columns.insert(function.name.clone(), columns);
        }
    }
}

/// Calls the hooks whose name ends with `event`: `new`, `save` or `delete`.
pub(super) fn run(flow: &mut Flow<'_>, table: TableId, event: &str) {
    let catalog = flow.catalog;
    for &hook in &catalog.tables[table].hooks {
        let name = &catalog.source.functions[hook].name;
        if name.ends_with(event) {
            flow.callees.certain.insert(hook);
            for column in catalog.tables[table].hook_columns.get(name).into_iter().flatten() {
                flow.findings.assign(table, column);
            }
        }
    }
}
