//! Errors inside a value, as in the `Ok(Err(_))` of a `timeout`, or in the list of a `join_all`.
//!
//! Only `Ok`, tuples and the containers of `std` are looked into. A `Result` in a struct is data, and one in
//! the type of a closure or a channel is no part of the value.
//!
//! | file | contains |
//! |---|---|
//! | `route.rs` | where a value may have errors, by the name of its type |
//! | `by_type.rs` | the search of an annotated function that knows the type |
//! | `by_serde.rs` | the search for the errors that such a function cannot see, and that of the manual API |

mod by_serde;
mod by_type;
mod route;

pub use self::by_type::{InOk, NoResult, Results};
use self::route::Route;
use super::content::AnyValue;
use super::value::Format;

/// Searches a value for errors, as far as the code knows its type.
pub type ErrorTest = fn(&AnyValue) -> Searched;

/// The test of code that knows nothing of the type.
pub(crate) const NO_ERROR_TEST: ErrorTest = |_| Searched { has_error: false, results: 0 };

/// The answer of an [`ErrorTest`].
#[derive(Debug, Clone, Copy)]
pub struct Searched {
    pub(crate) has_error: bool,
    /// How many `Result`s of the type the test knows.
    pub(crate) results: usize,
}

impl Searched {
    /// The answer of two searches of one value. A search whose pattern does not fit the type knows no
    /// `Result`.
    #[must_use]
    pub fn or(self, other: Self) -> Self {
        Self { has_error: self.has_error || other.has_error, results: self.results.max(other.results) }
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum InnerError {
    #[default]
    Absent,
    Present,
    /// The name of the type shows a `Result` that nothing can look into.
    Unknown,
}

impl Format {
    #[inline]
    pub(crate) fn may_hold_error(&self) -> bool {
        Route::of(self.type_name()).is_some()
    }

    pub(crate) fn inner_error(&self, value: &AnyValue, test: ErrorTest) -> InnerError {
        let Some(route) = Route::of(self.type_name()) else { return InnerError::Absent };
        let searched = test(value);
        if searched.has_error {
            return InnerError::Present;
        }
        if searched.results == route.results() {
            return InnerError::Absent;
        }
        match self.info.serializable(value, "examined") {
            Ok(serializable) => by_serde::search(&*serializable.plain(), &route),
            Err(_) => InnerError::Unknown,
        }
    }
}
