//! Step 7: one file for each rule. Its message, its test and its heading in the manual have the same name.
//!
//! The tables below have the rules that fail the test by themselves, and the lines of the summary. The other
//! rules describe a gap or a coarse tag, and `report` calls them.

mod advisory_lock;
pub(crate) mod clock_dependent_read;
pub(crate) mod coarse_tag;
mod computed_table;
mod computed_tag;
pub(crate) mod counter_write;
pub(crate) mod early_invalidation;
mod invalid_exception;
pub(crate) mod late_invalidation;
pub(crate) mod missing_invalidation;
mod missing_schema;
pub(crate) mod no_safe_place;
mod not_followed;
mod not_understood;
mod nothing_compared;
mod placeholder_in_tag;
pub(crate) mod possibly_stale;
mod read_without_query;
mod surplus_tag;
mod trusted_invalidation;
mod undefined_table;
pub(crate) mod unknown_helper_table;
mod unknown_trigger;
mod unknown_write;
mod unlinked_attribute;
mod unneeded_exception;
mod unproved_id;
mod unreadable_source;
pub(crate) mod unwritable_function;
mod write_in_read;
pub(crate) mod wrong_id;

use std::collections::BTreeSet;

use crate::comparison::Finding;
use crate::exceptions::{Allowed, Exceptions};
use crate::fix::Plan;
use crate::program::Program;
use crate::source::FunctionId;

/// What the earlier steps have found.
pub(crate) struct Run<'a> {
    pub(crate) program: &'a Program<'a>,
    pub(crate) exceptions: &'a Exceptions<'a>,
    pub(crate) findings: &'a [Finding<'a>],
    pub(crate) plan: &'a Plan<'a>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Failure<'a> {
    /// A file and a line.
    pub(crate) place: Option<(&'a str, usize)>,
    pub(crate) text: String,
}

/// A line of the summary.
pub(crate) struct Listed {
    pub(crate) rule: &'static str,
    pub(crate) label: &'static str,
    pub(crate) items: BTreeSet<String>,
}

/// Each failure with the name of its rule: by their places, and then those of the whole program.
pub(crate) fn failures<'a>(run: &Run<'a>) -> Vec<(Failure<'a>, &'static str)> {
    macro_rules! of {
        ($($rule:ident),*) => { [$(($rule::failures(run), stringify!($rule))),*] };
    }
    let found = of![
        placeholder_in_tag,
        unreadable_source,
        unlinked_attribute,
        computed_tag,
        unknown_write,
        unknown_helper_table,
        unknown_trigger,
        computed_table,
        undefined_table,
        write_in_read,
        nothing_compared,
        missing_schema,
        invalid_exception
    ];
    let all = found.into_iter().flat_map(|(own, rule)| own.into_iter().map(move |failure| (failure, rule)));
    let (placed, others): (Vec<_>, Vec<_>) = all.partition(|(failure, _)| failure.place.is_some());
    BTreeSet::from_iter(placed).into_iter().chain(others).collect()
}

/// Call it after [`failures`], which marks the exceptions that it needs.
pub(crate) fn summary(run: &Run) -> Vec<Listed> {
    macro_rules! of {
        ($($rule:ident),*) => { [$((stringify!($rule), $rule::LABEL, $rule::items(run))),*] };
    }
    let found = of![
        read_without_query,
        trusted_invalidation,
        unproved_id,
        clock_dependent_read,
        write_in_read,
        late_invalidation,
        possibly_stale,
        advisory_lock,
        not_followed,
        not_understood,
        surplus_tag,
        unneeded_exception
    ];
    let lines = found.into_iter().filter(|(.., items)| !items.is_empty());
    lines.map(|(rule, label, items)| Listed { rule, label, items: BTreeSet::from_iter(items) }).collect()
}

impl<'a> Run<'a> {
    /// The findings that fail the test.
    pub(crate) fn reported(&self) -> Vec<&'a Finding<'a>> {
        self.findings.iter().filter(|finding| !possibly_stale::is_only_listed(self, finding)).collect()
    }

    pub(crate) fn name(&self, function: FunctionId) -> String {
        self.program.names.shortest(function)
    }

    pub(crate) fn quoted(&self, function: FunctionId) -> String {
        format!("`{}`", self.name(function))
    }

    fn allows(&self, finding: &Allowed) -> bool {
        self.exceptions.allows(finding)
    }

    fn has_cached_query(&self) -> bool {
        self.program.reads.values().any(|read| !read.uses.is_empty())
    }

    fn functions_in_reads(&self) -> BTreeSet<FunctionId> {
        self.program.reads.values().flat_map(|read| &read.body).copied().collect()
    }

    fn at_function(&self, function: FunctionId, text: String) -> Failure<'a> {
        self.at_line(function, self.program.source.functions[function].line, text)
    }

    fn at_line(&self, function: FunctionId, line: usize, text: String) -> Failure<'a> {
        Failure::at(self.program.file_of(function), line, text)
    }
}

impl<'a> Failure<'a> {
    fn at(file: &'a str, line: usize, text: String) -> Self {
        Self { place: Some((file, line)), text }
    }

    fn of_program(text: impl Into<String>) -> Self {
        Self { place: None, text: text.into() }
    }
}

pub(crate) fn counted(count: usize, noun: &str) -> String {
    if count == 1 { format!("1 {noun}") } else { format!("{count} {noun}s") }
}

pub(crate) fn join(items: impl IntoIterator<Item = String>, separator: &str) -> String {
    items.into_iter().collect::<Vec<_>>().join(separator)
}
