//! Names of earlier releases. Fields and re-exports cannot stand here: see `FollowerStatus`, `Relayed` and
//! `sqlx`.

use crate::error::DbErrorKind;

#[allow(non_upper_case_globals, reason = "programs use them as variants")]
impl DbErrorKind {
    /// The former name of [`UnknownOutboxRow`](Self::UnknownOutboxRow).
    #[deprecated(note = "use `UnknownOutboxRow`")]
    pub const ForeignRow: Self = Self::UnknownOutboxRow;

    /// The former name of [`OutboxTrimmed`](Self::OutboxTrimmed).
    #[deprecated(note = "use `OutboxTrimmed`")]
    pub const Trimmed: Self = Self::OutboxTrimmed;
}

// A handle contains caches, which have neither trait. It only invalidates them, which is right after a panic
// too.
#[cfg(feature = "sqlx")]
impl std::panic::UnwindSafe for crate::outbox::FollowerHandle {}
#[cfg(feature = "sqlx")]
impl std::panic::RefUnwindSafe for crate::outbox::FollowerHandle {}
