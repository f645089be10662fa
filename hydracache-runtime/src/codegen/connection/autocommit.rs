//! Asks a shared connection for `is_autocommit`, without a dependency on its crate.
//!
//! A transaction of rusqlite dereferences to its `Connection`, so the type of the argument tells nothing. In
//! each step here, an inherent method takes precedence over that of a trait.
//!
//! diesel-async also runs queries on a shared connection, but has no such method. The name of its type shows
//! it.

use std::any::type_name;
use std::ops::Deref;

use super::undecided::Undecided;
use crate::base::type_names::generic_of_std;
use crate::codegen::TransactionState;

/// A reference to a connection, or to a pointer to one, such as the guard of a pool.
#[derive(Debug)]
pub struct Borrowed<'a, T: ?Sized> {
    /// What the last pointer points to.
    pub value: &'a T,
    /// The types of the pointers that have led here. Generated code follows at most three.
    pointers: [&'static str; 3],
}

impl<'a, T: ?Sized> Borrowed<'a, T> {
    /// An argument.
    #[inline]
    pub fn new(value: &'a T) -> Self {
        Self { value, pointers: [""; 3] }
    }
}

impl<'a, T: Deref + ?Sized> Borrowed<'a, T> {
    /// What the pointer points to.
    #[inline]
    pub fn __pointee(self) -> Borrowed<'a, T::Target> {
        let [_, second, third] = self.pointers;
        Borrowed { value: self.value, pointers: [second, third, type_name::<T>()] }
    }
}

/// Selected for a type that is no pointer.
pub trait NoPointer: Sized {
    /// Returns the reference unchanged.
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
    fn is_autocommit(&self) -> Silent {
        Silent
    }
}

impl<T: ?Sized> NoAutocommit for T {}

/// The answer of a type without the method.
#[derive(Debug)]
pub struct Silent;

/// What `is_autocommit` has returned.
#[derive(Debug)]
pub struct Answer<T>(pub T);

impl Answer<bool> {
    /// SQLite leaves autocommit mode for a transaction or a savepoint.
    #[inline]
    pub fn __state<T: ?Sized>(self, _: &Borrowed<'_, T>) -> TransactionState {
        if self.0 { TransactionState::Closed } else { TransactionState::Transaction }
    }
}

impl Answer<Silent> {
    /// Of the types without the method, only the connection of diesel-async may be in a transaction. The
    /// compiler decides these tests of the name, so a hit pays nothing for them.
    #[inline]
    pub fn __state<T: ?Sized>(self, connection: &Borrowed<'_, T>) -> TransactionState {
        let name = type_name::<T>();
        if name.starts_with("sea_orm::") && name.ends_with("::RestrictedConnection") {
            return TransactionState::Restricted(name);
        }
        let can_pipeline = name.starts_with("diesel_async::") && name.ends_with("::AsyncPgConnection");
        // A transaction only lends its connection, so one that an `Arc` owns is in none.
        if can_pipeline && !has_shared_owner(connection.pointers) {
            TransactionState::Undecided(Undecided::Pipelined).of_connection(connection.value)
        } else {
            TransactionState::NoConnection
        }
    }
}

/// Whether an `Arc` or `Rc` owns the value. It does not if a reference comes after it.
fn has_shared_owner(pointers: [&str; 3]) -> bool {
    let mut owners = pointers.into_iter().rev().take_while(|pointer| !pointer.starts_with('&'));
    owners.any(|pointer| matches!(generic_of_std(pointer), Some(("Arc" | "Rc", _))))
}

/// Selected for any other answer.
pub trait NoAnswer: Sized {
    /// The argument is no such connection.
    #[inline]
    fn __state<T: ?Sized>(self, _: &Borrowed<'_, T>) -> TransactionState {
        TransactionState::NoConnection
    }
}

impl<T> NoAnswer for Answer<T> {}
