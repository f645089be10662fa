//! Step 3: what each function reads, changes, calls and invalidates.
//!
//! `rust` walks each body, and hands its strings to `sql`. `orm` adds the queries of Diesel and SeaORM. The
//! files here then add what the schema implies. The result is the `model`.

mod cascade_ids;
mod cascades;
mod loose_pieces;
mod triggers;
mod views;

use self::cascades::Cascades;
use self::views::Views;
use crate::model::effects::Effects;
use crate::schema::Schema;
use crate::source::Source;
use crate::vocabulary::counters;
use crate::{orm, rust};

/// The effects of each function, in the order of [`Source::functions`].
pub(crate) fn read(source: &Source, schema: &mut Schema) -> Vec<Effects> {
    let mut effects = rust::read(source, schema);
    orm::read(source, schema, &mut effects);
    for (function, own) in source.functions.iter().zip(&mut effects) {
        counters::add_from_code(function, own);
    }
    loose_pieces::add_possible(&mut effects, schema);

    let views = Views::of(schema);
    let cascades = Cascades::of(schema, &views);
    for own in &mut effects {
        for statement in own.statements.iter_mut().chain(&mut own.possible) {
            views.add_tables(statement);
            statement.confirm_joins(schema);
            cascades.add_to(statement);
            cascade_ids::add_bindings(&mut statement.changes, schema);
        }
        views.add_conditions(own);
    }
    orm::drop_outdated(&mut effects);
    effects
}
