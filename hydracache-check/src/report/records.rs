//! The result of a run as data, so that our tests need not parse the report.

use std::collections::{BTreeMap, BTreeSet};

use crate::rules::{self, Run, missing_invalidation};

#[doc(hidden)]
#[derive(Debug)]
pub struct Findings {
    pub gaps: Vec<StaleReads>,
    /// The rule of each other failure.
    pub failures: Vec<&'static str>,
    /// The items of the summary, by their rule.
    pub listed: BTreeMap<&'static str, BTreeSet<String>>,
}

/// One headline of `missing_invalidation`.
#[doc(hidden)]
#[derive(Debug)]
pub struct StaleReads {
    pub file: String,
    pub line: usize,
    /// The function that should invalidate.
    pub function: String,
    pub reads: BTreeSet<String>,
    /// The fix mode leaves it to the user.
    pub is_refused: bool,
}

pub(crate) fn findings(run: &Run) -> Findings {
    let mut gaps = Vec::new();
    for finding in run.reported() {
        gaps.extend(missing_invalidation::headlines(run, finding).iter().map(|headline| StaleReads {
            file: headline.file.to_owned(),
            line: headline.line,
            function: run.name(finding.function),
            reads: headline.reads.iter().map(|&read| run.name(read)).collect(),
            is_refused: run.plan.refusals.of(finding).is_some(),
        }));
    }
    let failures = rules::failures(run).into_iter().map(|(_, rule)| rule).collect();
    let listed = rules::summary(run).into_iter().map(|line| (line.rule, line.items)).collect();
    Findings { gaps, failures, listed }
}
