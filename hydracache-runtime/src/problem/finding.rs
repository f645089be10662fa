//! [`Finding`]: what is wrong, and how to fix it.

use std::fmt;

use crate::base::error::{BEFORE_FIX, Error, ErrorKind};

/// What a check has found: a cause, and perhaps a fix for this very case.
///
/// An error or a log shows both in one sentence. The live page shows a problem and its fix apart.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    pub(super) cause: String,
    pub(super) fix: Option<String>,
}

/// Formats a [`Finding`], as in `finding!("{name} is taken", fix = "choose another name")`.
macro_rules! finding {
    ($cause:literal $(,)?) => {
        $crate::problem::Finding::without_fix(format_args!($cause))
    };
    ($cause:literal, fix = $fix:literal $(,)?) => {
        $crate::problem::Finding::new(format_args!($cause), format_args!($fix))
    };
}
pub(crate) use finding;

// Many checks make findings, and all of them seldom. So these functions are not inlined, to keep programs
// small.
impl Finding {
    /// A cause with its fix.
    #[inline(never)]
    pub fn new(cause: fmt::Arguments<'_>, fix: fmt::Arguments<'_>) -> Self {
        Self { cause: fmt::format(cause), fix: Some(fmt::format(fix)) }
    }

    /// A cause alone. As a problem, it gets the fix of its kind.
    #[inline(never)]
    pub(crate) fn without_fix(cause: fmt::Arguments<'_>) -> Self {
        Self { cause: fmt::format(cause), fix: None }
    }

    /// The message of an error. The finding has a fix if the error was made by [`Error::with_fix`].
    #[inline(never)]
    pub(crate) fn of_error(error: &Error) -> Self {
        let (cause, fix) = error.what_and_fix();
        Self { cause: cause.to_owned(), fix: fix.map(str::to_owned) }
    }

    /// Sets a fix that does not always exist, such as a suggestion for a misspelled name.
    #[inline(never)]
    pub(crate) fn with_optional_fix(self, fix: Option<String>) -> Self {
        Self { cause: self.cause, fix }
    }

    /// Adds a sentence with a second way to the fix.
    pub(crate) fn or_else_fix(self, other: fmt::Arguments<'_>) -> Self {
        Self { cause: self.cause, fix: self.fix.map(|first| format!("{first}. {other}")) }
    }

    /// Puts a text before the cause, such as the name of a setting and a colon.
    #[inline(never)]
    pub(crate) fn prefixed(self, prefix: fmt::Arguments<'_>) -> Self {
        Self { cause: fmt::format(prefix) + &self.cause, fix: self.fix }
    }

    /// The error with the same text, from which [`of_error`](Self::of_error) gets this finding back.
    pub(crate) fn into_error(self, kind: ErrorKind) -> Error {
        match &self.fix {
            Some(fix) => Error::with_fix(kind, &self.cause, fix),
            None => Error::new(kind, self.cause),
        }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.cause)?;
        match &self.fix {
            Some(fix) => write!(f, "{BEFORE_FIX}{fix}"),
            None => Ok(()),
        }
    }
}

// The disk tier passes a finding up inside an `io::Error`.
impl std::error::Error for Finding {}
