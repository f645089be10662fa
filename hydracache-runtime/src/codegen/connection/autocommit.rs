//! Asks a shared connection for `is_autocommit`, without a dependency on its crate.
//!
//! A transaction of rusqlite dereferences to its `Connection`, so the type of the argument tells nothing. In
//! each step here, an inherent method takes precedence over that of a trait.

use std::ops::Deref;

use crate::codegen::TransactionState;

/// A reference to a connection, or to a pointer to one, such as the guard of a pool.
#[derive(Debug)]
pub struct Borrowed<'a, T: ?Sized>(pub &'a T);

impl<'a, T: Deref + ?Sized> Borrowed<'a, T> {
    /// What the pointer points to.
    #[inline]
    pub fn __pointee(self) -> Borrowed<'a, T::Target> {
        Borrowed(self.0)
    }
}

/// Selected for a type that is no pointer.
pub trait NoPointer: Sized {
    /// The same reference.
    #[inline]
    #[must_use]
    fn __pointee(self) -> Self {
        self
    }
}

impl<T: ?Sized> NoPointer for Borrowed<'_, T> {}

/// Selected for a type without the method.
pub trait NoAutocommit {
    /// No answer.
    #[inline]
    fn is_autocommit(&self) -> Option<bool> {
        None
    }
}

impl<T: ?Sized> NoAutocommit for T {}

/// What `is_autocommit` has returned.
#[derive(Debug)]
pub struct Answer<T>(pub T);

impl Answer<bool> {
    /// SQLite leaves autocommit mode for a transaction or a savepoint.
    #[inline]
    pub fn __state(self) -> TransactionState {
        if self.0 { TransactionState::Closed } else { TransactionState::Transaction }
    }
}

/// Selected for any other answer.
pub trait NoAnswer: Sized {
    /// The argument is no such connection.
    #[inline]
    fn __state(self) -> TransactionState {
        TransactionState::NoConnection
    }
}

impl<T> NoAnswer for Answer<T> {}
