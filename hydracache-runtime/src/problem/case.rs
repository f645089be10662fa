//! [`Problem`]: one case of a kind, and its sentence.

use std::fmt;

use super::kinds::{Harm, ProblemKind};

/// The first case of a lasting mistake.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    pub(crate) kind: ProblemKind,
    /// What has the problem, such as a namespace, a write or a source location.
    pub(crate) subject: String,
    why: String,
    /// Replaces the fix of the kind.
    own_fix: Option<String>,
}

impl Problem {
    pub(super) fn new(kind: ProblemKind, subject: &str, why: String) -> Self {
        Self { kind, subject: subject.to_owned(), why, own_fix: None }
    }

    /// Reads a message in the form of our errors: the cause and, after the last semicolon, the fix.
    pub(crate) fn of_message(kind: ProblemKind, subject: &str, message: &str) -> Self {
        let (why, own_fix) = match message.rsplit_once("; ") {
            Some((why, fix)) => (why, Some(fix.to_owned())),
            None => (message, None),
        };
        Self { own_fix, ..Self::new(kind, subject, why.to_owned()) }
    }

    pub(crate) fn harm(&self) -> Harm {
        self.kind.row().harm
    }

    /// The effect and its cause.
    pub(crate) fn text(&self) -> String {
        format!("{}: {}", self.kind.row().effect, self.why)
    }

    pub(crate) fn fix(&self) -> &str {
        self.own_fix.as_deref().unwrap_or(self.kind.row().fix)
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let separator = if self.own_fix.is_some() { "; " } else { ". " };
        write!(f, "{}{separator}{}", self.text(), self.fix())
    }
}
