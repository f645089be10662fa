//! Reports problems with connections to the current runtime.

use std::fmt;
use std::panic::Location;

use crate::functions::runtime::with_problems;
use crate::problem::{Finding, ProblemKind, report};

/// Reports the write at `place`, with the general fix of the kind.
#[cold]
pub(super) fn report_write(kind: ProblemKind, place: &Location<'_>, why: fmt::Arguments<'_>) {
    with_problems(|all| report!(all, kind, &place.to_string(), "the write at {place} {why}"));
}

/// Reports a case that has its own fix.
#[cold]
pub(super) fn report_finding(kind: ProblemKind, subject: &str, finding: &Finding) {
    with_problems(|all| report!(all, kind, subject, finding = finding));
}
