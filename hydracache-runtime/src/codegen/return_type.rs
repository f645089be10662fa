//! Return types, divided into value and error.

use std::convert::Infallible;
use std::marker::PhantomData;

use crate::entry::cached::{Cached, Origin};

/// The shape of a return type that is the value itself.
const PLAIN: u8 = 0;
/// The shape of a `Result` of the value.
const RESULT: u8 = 1;
/// The shape of a [`Cached`] value: the function shows its source and age.
const CACHED: u8 = 2;
/// The shape of a `Result` of a [`Cached`] value.
const RESULT_OF_CACHED: u8 = 3;

/// A return type, divided into its value and its error.
///
/// Every type has the plain shape, so the message is about `Result`.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a `Result`",
    label = "`returns = \"result\"` was said of this type",
    note = "remove `returns`, or say `returns = \"plain\"`"
)]
pub trait ReturnType<const SHAPE: u8> {
    /// The type of the cached value.
    type Value;
    /// The error type, which is passed through unchanged.
    type Error;
    /// What `fetch` returns: the same return type around a [`Cached`] value.
    type Fetched;
    /// This return type around another value, for `one` and `get_many`.
    type With<T>;

    /// Creates a return value around another value.
    fn with<T>(result: Result<T, Self::Error>) -> Self::With<T>;

    /// Divides a return value.
    fn split(self) -> Result<Self::Value, Self::Error>;

    /// The value, if there is one.
    fn value(&self) -> Option<&Self::Value>;

    /// Creates a return value.
    fn join(result: Result<Self::Value, Self::Error>, origin: Origin) -> Self;

    /// Adds the source and age, for `fetch`.
    fn fetched(self, origin: Origin) -> Self::Fetched;
}

impl<V> ReturnType<PLAIN> for V {
    type Value = V;
    type Error = Infallible;
    type Fetched = Cached<V>;
    type With<T> = T;

    fn with<T>(Ok(value): Result<T, Infallible>) -> T {
        value
    }

    fn split(self) -> Result<V, Infallible> {
        Ok(self)
    }

    fn value(&self) -> Option<&V> {
        Some(self)
    }

    fn join(result: Result<V, Infallible>, _: Origin) -> V {
        match result {
            Ok(value) => value,
            Err(never) => match never {},
        }
    }

    fn fetched(self, origin: Origin) -> Cached<V> {
        origin.of(self)
    }
}

impl<V, E> ReturnType<RESULT> for Result<V, E> {
    type Value = V;
    type Error = E;
    type Fetched = Result<Cached<V>, E>;
    type With<T> = Result<T, E>;

    fn with<T>(result: Result<T, E>) -> Result<T, E> {
        result
    }

    fn split(self) -> Self {
        self
    }

    fn value(&self) -> Option<&V> {
        self.as_ref().ok()
    }

    fn join(result: Self, _: Origin) -> Self {
        result
    }

    fn fetched(self, origin: Origin) -> Result<Cached<V>, E> {
        self.map(|value| origin.of(value))
    }
}

impl<V> ReturnType<CACHED> for Cached<V> {
    type Value = V;
    type Error = Infallible;
    type Fetched = Self;
    type With<T> = T;

    fn with<T>(Ok(value): Result<T, Infallible>) -> T {
        value
    }

    fn split(self) -> Result<V, Infallible> {
        Ok(self.value)
    }

    fn value(&self) -> Option<&V> {
        Some(&self.value)
    }

    fn join(result: Result<V, Infallible>, origin: Origin) -> Self {
        match result {
            Ok(value) => origin.of(value),
            Err(never) => match never {},
        }
    }

    fn fetched(self, _: Origin) -> Self {
        self
    }
}

impl<V, E> ReturnType<RESULT_OF_CACHED> for Result<Cached<V>, E> {
    type Value = V;
    type Error = E;
    type Fetched = Self;
    type With<T> = Result<T, E>;

    fn with<T>(result: Result<T, E>) -> Result<T, E> {
        result
    }

    fn split(self) -> Result<V, E> {
        self.map(|cached| cached.value)
    }

    fn value(&self) -> Option<&V> {
        self.as_ref().ok().map(|cached| &cached.value)
    }

    fn join(result: Result<V, E>, origin: Origin) -> Self {
        result.map(|value| origin.of(value))
    }

    fn fetched(self, _: Origin) -> Self {
        self
    }
}

/// Finds the shape of a concrete return type, also through aliases. Inherent constants take precedence over
/// those of traits.
#[derive(Debug)]
pub struct ShapeProbe<R>(PhantomData<R>);

impl<V, E> ShapeProbe<Result<V, E>> {
    /// The shape of every `Result`.
    pub const SHAPE: u8 = RESULT;
}

/// The shape of all other types.
pub trait PlainShape {
    /// The shape.
    const SHAPE: u8 = PLAIN;
}

impl<R> PlainShape for ShapeProbe<R> {}

/// A return type together with its shape.
#[derive(Debug)]
pub struct Returns<R, const SHAPE: u8>(PhantomData<fn() -> R>);

/// A return type that is the value itself.
pub type Plain<R> = Returns<R, PLAIN>;
/// A return type that is a `Result` of the value.
pub type Fallible<R> = Returns<R, RESULT>;
/// A return type that is the value with its source and age.
pub type PlainWithSource<R> = Returns<R, CACHED>;
/// A return type that is a `Result` of the value with its source and age.
pub type FallibleWithSource<R> = Returns<R, RESULT_OF_CACHED>;

/// A return type that is divided into value and error.
pub trait Returned {
    /// Whether the return type shows the source and age of its value.
    const SHOWS_ORIGIN: bool;

    /// The return type itself.
    type Output;
    /// The type of the cached value.
    type Value;
    /// The error type, which is passed through unchanged.
    type Error;
    /// What `fetch` returns: the same return type around a [`Cached`] value.
    type Fetched;
    /// This return type around another value, for `one` and `get_many`.
    type With<T>;

    /// Creates a return value around another value.
    fn with<T>(result: Result<T, Self::Error>) -> Self::With<T>;

    /// Divides a return value.
    fn split(output: Self::Output) -> Result<Self::Value, Self::Error>;

    /// The value, if there is one.
    fn value(output: &Self::Output) -> Option<&Self::Value>;

    /// Creates a return value.
    fn join(result: Result<Self::Value, Self::Error>, origin: Origin) -> Self::Output;

    /// Creates the return value of a call that has run the body.
    fn of_result(result: Result<Self::Value, Self::Error>) -> Self::Output {
        Self::join(result, Origin::LOADED)
    }

    /// Adds the source and age, for `fetch`.
    fn fetched(output: Self::Output, origin: Origin) -> Self::Fetched;
}

impl<const SHAPE: u8, R: ReturnType<SHAPE>> Returned for Returns<R, SHAPE> {
    const SHOWS_ORIGIN: bool = SHAPE == CACHED || SHAPE == RESULT_OF_CACHED;

    type Output = R;
    type Value = R::Value;
    type Error = R::Error;
    type Fetched = R::Fetched;
    type With<T> = R::With<T>;

    fn with<T>(result: Result<T, R::Error>) -> R::With<T> {
        R::with(result)
    }

    #[inline]
    fn split(output: R) -> Result<R::Value, R::Error> {
        output.split()
    }

    fn value(output: &R) -> Option<&R::Value> {
        output.value()
    }

    #[inline]
    fn join(result: Result<R::Value, R::Error>, origin: Origin) -> R {
        R::join(result, origin)
    }

    fn fetched(output: R, origin: Origin) -> R::Fetched {
        output.fetched(origin)
    }
}
