//! [`Problem`]: one case of a kind, and its sentence.

use std::fmt;

use super::finding::Finding;
use super::kinds::{Harm, ProblemKind};
use crate::base::secrets::masked;

/// The first case of a lasting mistake.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    pub(crate) kind: ProblemKind,
    /// What has the problem, such as a namespace, a write or a source location.
    pub(crate) subject: String,
    finding: Finding,
}

impl Problem {
    pub(crate) fn new(kind: ProblemKind, subject: &str, finding: Finding) -> Self {
        Self { kind, subject: subject.to_owned(), finding }
    }

    pub(crate) fn harm(&self) -> Harm {
        self.kind.row().harm
    }

    /// The effect and its cause.
    pub(crate) fn text(&self) -> String {
        format!("{}: {}", self.kind.row().effect, self.finding.cause)
    }

    /// The fix for this very case, or else the general one of its kind.
    pub(crate) fn fix(&self) -> &str {
        self.finding.fix.as_deref().unwrap_or(self.kind.row().fix)
    }
}

/// The sentence for the log and for lists of problems, with the secrets of URLs masked.
impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The fix of a finding continues the sentence. The fix of a kind is a sentence of its own.
        let separator = if self.finding.fix.is_some() { "; " } else { ". " };
        f.write_str(&masked(&format_args!("{}{separator}{}", self.text(), self.fix())))
    }
}
