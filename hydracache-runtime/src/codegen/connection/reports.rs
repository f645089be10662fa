//! Reports problems with connections to the current runtime.

use std::fmt;
use std::panic::Location;

use crate::functions::descriptors::call_site::CallSite;
use crate::functions::runtime::with_problems;
use crate::problem::{Finding, ProblemKind, finding, report};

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

/// Reports a cached function that has got the `RestrictedConnection` of SeaORM, in a type with this name.
#[cold]
pub(in crate::codegen) fn report_restricted_read(site: &'static CallSite, name: &str) {
    let finding = finding!(
        "the `{name}` of {site} checks permissions in each query, which a hit would skip",
        fix = "check the permission before the call, and pass the `DatabaseConnection`"
    );
    report_finding(ProblemKind::Bypassed, site.name(), &finding);
}
