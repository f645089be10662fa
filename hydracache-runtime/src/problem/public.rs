//! What a problem shows to a reader who may see no key, tag or error.

use super::{Problem, ProblemKind};

impl Problem {
    /// Whether its subject, cause and fix consist only of text from the source code. Any other cause may
    /// quote a key or an error, so a new kind is hidden until it is listed here.
    pub(crate) fn is_about_code(&self) -> bool {
        matches!(
            self.kind,
            ProblemKind::UnknownTag
                | ProblemKind::HiddenEntity
                | ProblemKind::UnwrittenTag
                | ProblemKind::OpenTransaction
                | ProblemKind::UndecidedWrite
                | ProblemKind::UnknownConnection
                | ProblemKind::MayBeTransaction
                | ProblemKind::MemoizedReadsCache
                | ProblemKind::NoSerde
                | ProblemKind::ExpiresWhileLoading
                | ProblemKind::WaitTimeout
                | ProblemKind::MostlyHidden
                | ProblemKind::ManyCaches
                | ProblemKind::LongWrite
                | ProblemKind::TwoDatabases
        )
    }

    /// The effect and the fix that all cases of its kind have.
    pub(crate) fn in_general(&self) -> (&'static str, &'static str) {
        let row = self.kind.row();
        (row.effect, row.fix)
    }
}
