//! `missing_schema`: the source defines no table, so cascades are unknown.

use super::{Failure, Run};
use crate::exceptions::Allowed;

/// A program whose migrations are in another repository.
pub(super) fn failures<'a>(run: &Run<'a>) -> Vec<Failure<'a>> {
    if !run.has_cached_query() || run.program.schema.knows_cascades || run.allows(&Allowed::NoSchema) {
        return Vec::new();
    }
    vec![Failure::of_program(
        "no `CREATE TABLE` was found, so cascades are unknown\n  fix: save the schema as an `.sql` file next \
         to the source, or add `.allow_no_schema(\"why\")`",
    )]
}
