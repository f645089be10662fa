//! Which part of a function's output is stored: the `Ok` of a `Result`, and all of any other type.
//!
//! The compiler chooses, not the macro, so an alias of `Result` works too: it prefers the inherent methods of
//! [`Output`] to those of [`OtherOutput`].

use std::marker::PhantomData;

/// What a table can store.
#[diagnostic::on_unimplemented(
    message = "`#[memoize]` cannot store `{Self}`",
    label = "needs `Clone + Send + Sync + 'static`",
    note = "each hit returns a clone: add `#[derive(Clone)]`, or return an `Arc`",
    note = "use `Arc` instead of `Rc`: without a `context` all threads share the results, and a function with one has the same bounds"
)]
pub trait Value: Clone + Send + Sync + 'static {}

#[diagnostic::do_not_recommend]
impl<T: Clone + Send + Sync + 'static> Value for T {}

/// Converts between an output `R` and its stored part.
pub trait Conversion<R>: Copy {
    type Value: Value;

    /// `None` for an error.
    fn value(self, output: &R) -> Option<&Self::Value>;
    fn output(self, value: Self::Value) -> R;
}

#[derive(Debug, Clone, Copy)]
pub struct OnlyOk;

impl<T: Value, E> Conversion<Result<T, E>> for OnlyOk {
    type Value = T;

    fn value(self, output: &Result<T, E>) -> Option<&T> {
        output.as_ref().ok()
    }

    fn output(self, value: T) -> Result<T, E> {
        Ok(value)
    }
}

#[derive(Debug, Clone, Copy)]
pub struct Whole;

impl<R: Value> Conversion<R> for Whole {
    type Value = R;

    fn value(self, output: &R) -> Option<&R> {
        Some(output)
    }

    fn output(self, value: R) -> R {
        value
    }
}

/// Chooses the conversion for the return type `R`.
#[derive(Debug)]
pub struct Output<R>(PhantomData<R>);

impl<R> Output<R> {
    pub const TYPE: Self = Self(PhantomData);
}

impl<T, E> Output<Result<T, E>> {
    pub fn conversion(self) -> OnlyOk
    where
        T: Value,
    {
        OnlyOk
    }

    /// The stored part with its real type, whose traits the audit looks for.
    pub fn audited(self, output: &Result<T, E>) -> Option<&T> {
        output.as_ref().ok()
    }
}

/// The methods of [`Output`] for every type but `Result`.
pub trait OtherOutput<R>: Sized {
    fn conversion(self) -> Whole
    where
        R: Value,
    {
        Whole
    }

    fn audited(self, output: &R) -> Option<&R> {
        Some(output)
    }
}

impl<R> OtherOutput<R> for Output<R> {}
