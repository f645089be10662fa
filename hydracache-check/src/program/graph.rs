//! Who calls whom.

use std::collections::{BTreeMap, BTreeSet};

use super::attributes::Attributes;
use super::schema_tags::SchemaTags;
use crate::model::effects::{Doubt, Effects, Statement};
use crate::source::{FunctionId, Source, reachable};

pub(crate) struct Graph {
    pub(crate) callers: Vec<Vec<FunctionId>>,
    /// The inverse of `callers`.
    pub(super) callees: Vec<Vec<FunctionId>>,
    /// Functions that may run without one of their known callers, such as handlers.
    pub(crate) entry_points: BTreeSet<FunctionId>,
    /// For each function, those whose invalidations count for it.
    pub(super) invalidating: Vec<Vec<FunctionId>>,
    /// The functions that change a table, by themselves or through callees.
    pub(crate) writing: BTreeSet<FunctionId>,
    /// The functions that run any statement, by themselves or through callees.
    pub(crate) querying: BTreeSet<FunctionId>,
    /// The methods that are assumed to get each call through their trait.
    pub(crate) decorators: BTreeSet<FunctionId>,
}

impl Graph {
    pub(super) fn of(
        source: &Source,
        effects: &[Effects],
        attributes: &Attributes,
        tags: &SchemaTags,
    ) -> Self {
        let mut callers = vec![Vec::new(); effects.len()];
        let mut entry_points = BTreeSet::new();
        for (caller, own) in effects.iter().enumerate() {
            for &callee in own.callees.iter().filter(|callee| **callee != caller) {
                callers[callee].push(caller);
            }
            // A write runs the function that it passes. A router only stores it. An attribute from the
            // fix mode does not tell which of the two the function is.
            let is_annotated =
                attributes.writes.get(&caller).is_some_and(|write| write.has_attribute_by_hand(tags));
            if is_annotated || own.completion.transaction.commits {
                own.passed.iter().for_each(|&passed| callers[passed].push(caller));
            } else {
                entry_points.extend(&own.passed);
            }
        }
        // A method that has no certain caller gets the calls that may mean it.
        for (id, possible) in possible_callers(source, effects).into_iter().enumerate() {
            if callers[id].is_empty() && !effects[id].statements.is_empty() {
                callers[id].extend(possible.into_iter().filter(|caller| *caller != id));
            }
        }
        let decorators = route_through_decorators(source, effects, attributes, &mut callers);
        let with_callers = |is_wanted: fn(&Statement) -> bool| {
            let own = (0..effects.len()).filter(|&id| effects[id].statements.iter().any(is_wanted));
            reachable(own, |id| callers[id].clone())
        };
        let writing = with_callers(may_write);
        let querying = with_callers(|_| true);
        let mut callees = vec![Vec::new(); effects.len()];
        for (callee, callers) in callers.iter().enumerate() {
            for &caller in callers {
                callees[caller].push(callee);
            }
        }
        let invalidating = vec![Vec::new(); effects.len()];
        let mut graph = Self { callers, callees, entry_points, invalidating, writing, querying, decorators };
        graph.add_uncalled();
        graph.add_invalidating(source, effects, attributes);
        graph
    }

    /// Adds the functions without a caller, and those in a cycle that nothing else calls.
    fn add_uncalled(&mut self) {
        self.entry_points.extend((0..self.callers.len()).filter(|&id| self.callers[id].is_empty()));
        let called = reachable(self.entry_points.clone(), |id| self.callees[id].clone());
        for &function in self.writing.difference(&called) {
            if reachable(self.callers[function].clone(), |id| self.callers[id].clone()).contains(&function) {
                self.entry_points.insert(function);
            }
        }
    }

    /// A helper that only invalidates counts for its callers. Another write does not, because it may run
    /// first, or in another branch. Nor does a flush or a listener that `main` starts.
    fn add_invalidating(&mut self, source: &Source, effects: &[Effects], attributes: &Attributes) {
        for &helper in attributes.writes.keys() {
            let helped = reachable([helper], |id| {
                let is_helper = !self.writing.contains(&id) && !attributes.cached.contains_key(&id);
                let callers = self.callers[id].iter().copied().filter(move |_| is_helper);
                callers.filter(|&caller| {
                    source.functions[caller].name != "main" || !effects[caller].statements.is_empty()
                })
            });
            for function in helped {
                self.invalidating[function].push(helper);
            }
        }
    }
}

fn may_write(statement: &Statement) -> bool {
    let is_write = |doubt: &Doubt| matches!(doubt, Doubt::Write { .. } | Doubt::UnknownArgument { .. });
    !statement.changes.is_empty() || statement.doubts.iter().any(is_write)
}

/// For each method, the functions with a call that may mean it.
pub(super) fn possible_callers(source: &Source, effects: &[Effects]) -> Vec<Vec<FunctionId>> {
    let mut by_name = BTreeMap::<_, Vec<_>>::new();
    for (caller, own) in effects.iter().enumerate() {
        for (name, arity) in &own.ambiguous {
            by_name.entry((name, Some(*arity))).or_default().push(caller);
        }
    }
    let callers = source.functions.iter().map(|own| by_name.get(&(&own.name, own.arity_as_method())));
    callers.map(|own| own.cloned().unwrap_or_default()).collect()
}

/// A decorator invalidates around another implementation of its own trait method. A call that may mean either
/// goes through the decorator. Returns the decorators that have taken such a call.
fn route_through_decorators(
    source: &Source,
    effects: &[Effects],
    attributes: &Attributes,
    callers: &mut [Vec<FunctionId>],
) -> BTreeSet<FunctionId> {
    let mut used = BTreeSet::new();
    for (inner, callers) in source.functions.iter().zip(callers).filter(|(inner, _)| inner.of_trait.is_some())
    {
        let mut decorators = callers.clone();
        decorators.retain(|id| {
            let outer = &source.functions[*id];
            outer.name == inner.name && outer.of_trait == inner.of_trait && attributes.writes.contains_key(id)
        });
        callers.retain(|caller| {
            if decorators.contains(caller) {
                return true;
            }
            let called = decorators.iter().find(|id| effects[*caller].callees.contains(id));
            used.extend(called);
            called.is_none()
        });
    }
    used
}
