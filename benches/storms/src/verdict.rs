//! What the rules of a table say about one of its cells.

use std::fmt;

pub(crate) struct Verdict {
    pub(crate) cell: String,
    pub(crate) figures: String,
    /// The name of each rule, and whether it holds.
    pub(crate) rules: Vec<(&'static str, bool)>,
}

impl Verdict {
    pub(crate) fn broken(&self) -> Vec<&'static str> {
        self.rules.iter().filter(|(_, holds)| !holds).map(|(name, _)| *name).collect()
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {} | {}", self.cell, self.figures, self.broken().join(", "))
    }
}

#[cfg(test)]
pub(crate) fn assert_no_rule_is_broken(verdicts: Vec<Verdict>) {
    assert!(!verdicts.is_empty());
    let broken = verdicts.iter().filter(|verdict| !verdict.broken().is_empty());
    let report: Vec<_> = broken.map(Verdict::to_string).collect();
    assert!(report.is_empty(), "{}", report.join("\n"));
}
