//! Step 4: joins the source with the attributes that are linked into the test.
//!
//! | file | job |
//! |---|---|
//! | `attributes.rs` | finds the function of each linked attribute, and what each function invalidates |
//! | `graph.rs` | who calls whom |
//! | `reads.rs` | the queries of each cached function, including those of its helpers |
//! | `values.rs` | follows a binding up through helpers |
//! | `names.rs` | the names of functions in the report and in exceptions |

mod attributes;
mod graph;
mod names;
mod reads;
mod values;

use std::collections::BTreeMap;

use self::attributes::Attributes;
pub(crate) use self::attributes::Invalidations;
use self::graph::Graph;
pub(crate) use self::graph::reachable;
use self::names::Names;
pub(crate) use self::reads::Read;
use self::values::Calls;
use crate::queries::effects::{Effects, Task};
use crate::schema::Schema;
use crate::source::{FunctionId, Source};

pub(crate) struct Program<'a> {
    pub(crate) source: &'a Source,
    pub(crate) schema: &'a Schema,
    pub(crate) effects: &'a [Effects],
    pub(crate) attributes: Attributes,
    pub(crate) graph: Graph,
    pub(crate) reads: BTreeMap<FunctionId, Read<'a>>,
    pub(crate) names: Names<'a>,
    calls: Calls,
}

impl<'a> Program<'a> {
    pub(crate) fn join(source: &'a Source, schema: &'a Schema, effects: &'a [Effects]) -> Self {
        let attributes = Attributes::of(source, effects);
        let graph = Graph::of(source, effects, &attributes);
        let reads = reads::of(effects, &attributes);
        Self {
            source,
            schema,
            effects,
            attributes,
            graph,
            reads,
            names: Names::of(source),
            calls: Calls::of(source, effects),
        }
    }

    /// What the function invalidates, by itself or through helpers.
    pub(crate) fn invalidations(&self, function: FunctionId) -> impl Iterator<Item = &Invalidations> {
        self.invalidations_in(function, None)
    }

    /// The same, but with a task only what that task invalidates.
    pub(crate) fn invalidations_in(
        &self,
        function: FunctionId,
        task: Option<&Task>,
    ) -> impl Iterator<Item = &Invalidations> {
        let invalidating = &self.graph.invalidating;
        let counting = invalidating[function].iter().filter(move |&&id| match task {
            None => true,
            Some(task) if id == function => task.has_invalidation,
            Some(task) => task.callees.iter().any(|&callee| invalidating[callee].contains(&id)),
        });
        counting.map(|id| &self.attributes.writes[id])
    }

    pub(crate) fn file_of(&self, function: FunctionId) -> &'a str {
        &self.source.files[self.source.functions[function].file].shown
    }
}
