//! Collects the places that run each string of one body.
//!
//! A string has bindings only if each mention of it is such a place. Any other mention, such as an argument
//! of a helper, may run it with other values.

use std::collections::{BTreeMap, BTreeSet};
use std::ptr;

use foldhash::HashMap;
use syn::Expr;
use syn::spanned::Spanned;

use super::driver_parameters::{parameters_of, start_of};
use crate::model::bindings::{Arguments, Binding};
use crate::rust::callees::Usage;
use crate::rust::scope::{Scope, Variable};
use crate::source::FunctionId;
use crate::sql::{Bound, Fetched, Returned, Text};

pub(in crate::rust) struct Runs<'a> {
    function: FunctionId,
    /// The call whose rows the function returns.
    pub(super) returned_call: Option<&'a Expr>,
    by_text: HashMap<String, Mentions>,
    /// How many runs it has noted.
    pub(in crate::rust) noted: usize,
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

pub(super) struct Run {
    number: usize,
    /// The address of the expression that takes the string.
    start: *const Expr,
    pub(super) parameters: Arguments,
    /// The code of each parameter that is not an argument, by its position.
    refused: BTreeMap<usize, String>,
    pub(super) returned: Option<Returned>,
    pub(super) rows: Option<Fetched>,
}

impl<'a> Runs<'a> {
    pub(in crate::rust) fn of(function: FunctionId, returned_call: Option<&'a Expr>) -> Self {
        Self { function, returned_call, by_text: HashMap::default(), noted: 0, open_chain: None }
    }

    /// Notes an expression before its parts.
    pub(in crate::rust) fn add(&mut self, expr: &Expr, usage: Usage, scope: &Scope) {
        if !matches!(expr, Expr::Path(_) | Expr::Call(_) | Expr::MethodCall(_) | Expr::Macro(_)) {
            return;
        }
        let start = start_of(expr);
        if self.open_chain != Some(ptr::from_ref(start)) {
            self.add_chain(expr, start, usage, scope);
        }
        self.open_chain = (!ptr::eq(start, expr)).then_some(ptr::from_ref(start));
    }

    /// `expr` is `start` with all its `bind`s.
    fn add_chain(&mut self, expr: &Expr, start: &Expr, usage: Usage, scope: &Scope) {
        let query = match start {
            Expr::Path(_) => self.mention(start, scope),
            _ => scope.text_of_query(start, usage).map(|text| (text, Arguments::new())),
        };
        let Some((text, mut parameters)) = query else { return };
        let mut refused = BTreeMap::new();
        for parameter in parameters_of(expr) {
            let value = scope.value_of(&parameter);
            if value.is_none() {
                refused.extend(parameter.span().source_text().map(|code| (parameters.len(), code)));
            }
            parameters.push(value);
        }
        let run = Run { number: self.noted, start, parameters, refused, returned: None, rows: None };
        self.by_text.entry(text).or_default().runs.push(run);
        self.noted += 1;
    }

    /// Counts the use of a variable with a string. Returns its query, if it has one.
    fn mention(&mut self, path: &Expr, scope: &Scope) -> Option<(String, Arguments)> {
        // Most functions have no such variable, and that is cheaper to see than a name.
        scope.variables.iter().find_map(text_in)?;
        let variable = scope.variable(path)?;
        self.by_text.entry(text_in(variable)?.clone()).or_default().count += 1;
        variable.query.clone()
    }

    /// Notes a `let` that has declared this variable.
    pub(in crate::rust) fn add_let(&mut self, variable: &Variable) {
        if let Some(text) = text_in(variable) {
            self.by_text.entry(text.clone()).or_default().stored += 1;
        }
    }

    /// A query of sqlx in a variable runs where the variable is used, and may get more parameters there.
    /// `first` is how many runs were noted before it.
    pub(in crate::rust) fn take_query(&mut self, query: &Expr, first: usize) -> Option<(String, Arguments)> {
        let start = start_of(query);
        // The other drivers have already run it.
        if matches!(start, Expr::MethodCall(_)) {
            return None;
        }
        self.by_text.iter_mut().find_map(|(text, mentions)| {
            // An earlier run in a macro may have had the same address.
            let run = mentions.runs.pop_if(|run| run.number >= first && ptr::eq(run.start, start))?;
            Some((text.clone(), run.parameters))
        })
    }

    pub(in crate::rust) fn is_empty(&self) -> bool {
        self.by_text.values().all(|mentions| mentions.runs.is_empty())
    }

    /// Gives each string what the function binds to it.
    pub(in crate::rust) fn bind(mut self, texts: &mut [Text]) {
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

    /// One result cannot come from two runs, so a string that runs in two places has none.
    pub(super) fn only_run_at(&mut self, start: &Expr) -> Option<&mut Run> {
        self.by_text.values_mut().find_map(|mentions| match &mut mentions.runs[..] {
            [run] if ptr::eq(run.start, start) => Some(run),
            _ => None,
        })
    }
}

fn text_in(variable: &Variable) -> Option<&String> {
    let of_query = variable.query.as_ref().map(|(text, _)| text);
    variable.text.as_ref().or(variable.prepared.as_ref()).or(of_query)
}

fn bound_by(function: FunctionId, runs: &[Run]) -> Bound {
    let Some(first) = runs.first() else { return Bound::default() };
    let parameters = (0..first.parameters.len()).map(|at| {
        let values: Option<BTreeSet<_>> = runs.iter().map(|run| run.parameters.get(at)?.clone()).collect();
        Some(Binding::new(function, values?))
    });
    Bound {
        function,
        parameters: parameters.collect(),
        refused: runs.iter().flat_map(|run| run.refused.clone()).collect(),
        rows: first.rows.clone(),
        returned: first.returned.clone(),
    }
}
