//! Finds the SQL strings, calls and manual invalidations in each function's body.
//!
//! | file | job |
//! |---|---|
//! | `index.rs`, `known.rs` | looks up functions and types, and keeps the answers about them |
//! | `scope.rs` | the variables of one function, and their declared types |
//! | `expression_types.rs` | the type of an expression |
//! | `callees.rs` | which functions a call means |
//! | `text.rs` | the value of a string expression |
//! | `choices.rs`, `picks.rs` | the values of a string that contains an `if` or a `match` |
//! | `lists.rs` | the values of a loop's variable |
//! | `strings.rs` | collects a body's strings, and joins the pieces of a builder |
//! | `arguments/` | which argument is bound to which parameter |
//! | `manual_invalidations.rs` | what a manual invalidation covers |
//! | `fields.rs` | what the program's types contain |
//! | `connections.rs`, `borrows.rs`, `unknown_connections.rs`, `transactions.rs` | who has a transaction, and who commits it |
//! | `layers/`, `task_locals.rs` | which handler may have a layer's transaction |
//! | `tasks.rs`, `closures.rs` | which code runs apart from its function |
//! | `execution.rs` | whether a function runs its statements |
//! | `body/` | walks a body, and asks the others |

mod arguments;
mod body;
mod borrows;
mod callees;
mod choices;
mod closures;
mod connections;
mod execution;
mod expression_types;
mod fields;
mod index;
mod known;
mod layers;
mod lists;
mod manual_invalidations;
mod picks;
mod scope;
mod strings;
mod task_locals;
mod tasks;
mod text;
mod transactions;
mod unknown_connections;

use std::collections::BTreeSet;

use self::index::Index;
use crate::model::effects::Effects;
use crate::schema::Schema;
use crate::source::{Function, FunctionKind, Macros, Node, Searchable, Source, last_word, strings_in};

pub(crate) fn read(source: &Source, schema: &Schema) -> Vec<Effects> {
    let index = Index::of(source);
    let mut all = body::read_all(&index, schema);
    // Their users have these statements. As its own write, a constant would need its own invalidation.
    for constant in index.inlined.take() {
        all[constant] = Effects::default();
    }
    // The users of a macro whose calls were all expanded have its statements too.
    let called: BTreeSet<_> = all.iter().flat_map(|own| &own.callees).copied().collect();
    for (id, function) in source.functions.iter().enumerate() {
        if function.kind == FunctionKind::Macro
            && !called.contains(&id)
            && !all[id].statements.is_empty()
            && !may_be_in_block(source, function)
        {
            all[id] = Effects::default();
        }
    }
    all
}

/// Whether a call that is left in an `impl` block or a trait may be of this macro, or may have come from it.
fn may_be_in_block(source: &Source, definition: &Function) -> bool {
    let may_be_it = |node: Node| {
        let Node::Macro(call) = node else { return false };
        last_word(&call.path) == definition.name || !strings_in(call.tokens.clone()).is_empty()
    };
    let mut items = source.items().filter(|(_, item)| !matches!(item, syn::Item::Macro(_)));
    items.any(|(_, item)| item.any_node(Macros::Skipped, may_be_it))
}
