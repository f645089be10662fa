//! Collects the places that run each string of one body.
//!
//! A string has bindings only if each mention of it is such a place. Any other mention, such as an argument of
//! a helper, may run it with other values.

use std::collections::{BTreeSet, HashMap};
use std::ptr;

use syn::{Expr, Pat};

use super::drivers::{parameters_of, start_of};
use super::returned::{self, Source};
use crate::queries::bindings::{Arguments, Binding};
use crate::queries::code::calls::Usage;
use crate::queries::code::scope::Scope;
use crate::queries::sql::{Bound, Returned, Text};
use crate::source::FunctionId;

pub(in crate::queries::code) struct Runs {
    function: FunctionId,
    by_text: HashMap<String, Mentions>,
    /// The start of the chain of `bind`s that the walk is descending.
    open_chain: Option<*const Expr>,
}

#[derive(Default)]
struct Mentions {
    runs: Vec<Run>,
    /// How often it is written out, or is used through a variable.
    count: usize,
    /// How many of these only store it in a variable.
    stored: usize,
}

struct Run {
    /// The address of the expression that takes the string.
    start: *const Expr,
    parameters: Arguments,
    returned: Option<Returned>,
}

impl Runs {
    pub(in crate::queries::code) fn of(function: FunctionId) -> Self {
        Self { function, by_text: HashMap::new(), open_chain: None }
    }

    /// Notes an expression before its parts.
    pub(in crate::queries::code) fn add(&mut self, expr: &Expr, usage: Usage, scope: &Scope) {
        if let Some(variable) = scope.variable(expr) {
            if let Some(text) = variable.text.as_ref().or(variable.prepared.as_ref()) {
                self.by_text.entry(text.clone()).or_default().count += 1;
            }
            return;
        }
        let start = ptr::from_ref(start_of(expr));
        if self.open_chain != Some(start) {
            let Some(text) = scope.text_of_query(start_of(expr), usage) else { return };
            let parameters = parameters_of(expr).iter().map(|parameter| scope.value_of(parameter)).collect();
            self.by_text.entry(text).or_default().runs.push(Run { start, parameters, returned: None });
        }
        self.open_chain = (!ptr::eq(start, expr)).then_some(start);
    }

    /// Notes a `let` whose variables were declared from the index `first` on.
    pub(in crate::queries::code) fn add_let(
        &mut self,
        pattern: &Pat,
        prepared: Option<String>,
        scope: &mut Scope,
        first: usize,
    ) {
        let untyped = if let Pat::Type(typed) = pattern { &typed.pat } else { pattern };
        let (Pat::Ident(_), [variable]) = (untyped, &mut scope.variables[first..]) else { return };
        variable.prepared = prepared;
        if let Some(text) = variable.text.as_ref().or(variable.prepared.as_ref()) {
            self.by_text.entry(text.clone()).or_default().stored += 1;
        }
    }

    /// Gives each string what the function binds to it.
    pub(in crate::queries::code) fn bind(mut self, texts: &mut [Text], scope: &Scope) {
        if self.by_text.values().all(|mentions| mentions.runs.is_empty()) {
            return;
        }
        self.add_result(scope);
        for text in &*texts {
            if let Some(mentions) = self.by_text.get_mut(&text.value) {
                mentions.count += 1;
            }
        }
        for text in texts {
            if let Some(mentions) = self.by_text.get(&text.value)
                && mentions.count == mentions.stored + mentions.runs.len()
            {
                text.bound = bound_by(self.function, &mentions.runs);
            }
        }
    }

    /// One result cannot be the key of two inserts, so a string that runs in two places gets none.
    fn add_result(&mut self, scope: &Scope) {
        for (start, source) in returned::sources(scope) {
            let mut single_runs =
                self.by_text.values_mut().filter_map(|mentions| match &mut mentions.runs[..] {
                    [run] => Some(run),
                    _ => None,
                });
            let Some(run) = single_runs.find(|run| ptr::eq(run.start, start)) else { continue };
            match source {
                Source::Outcome(returned) => run.returned = Some(returned),
                Source::Parameter(at, value) => {
                    if let Some(parameter @ None) = run.parameters.get_mut(at) {
                        *parameter = Some(value);
                    }
                }
            }
        }
    }
}

fn bound_by(function: FunctionId, runs: &[Run]) -> Bound {
    let Some(first) = runs.first() else { return Bound::default() };
    let parameters = (0..first.parameters.len()).map(|at| {
        let values: Option<BTreeSet<_>> = runs.iter().map(|run| run.parameters.get(at)?.clone()).collect();
        Some(Binding::new(function, values?))
    });
    Bound {
        parameters: parameters.collect(),
        returned: first.returned.clone().map(|returned| (function, returned)),
    }
}
