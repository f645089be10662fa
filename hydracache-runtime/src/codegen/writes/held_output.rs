//! Keeps the output of an async write while it waits for other processes.
//!
//! An output that is not `Send` would cost the future its `Send`, and blocking would stop the other futures
//! of the task. So a write with such an output does not wait, and publishes in the background.

use std::convert::Infallible;
use std::marker::PhantomData;

/// Which outputs of type `R` a write can keep during a wait.
pub trait Hold<R>: 'static {
    /// What is kept.
    type Held: Send;

    /// Gives the output back if it cannot be kept.
    fn hold(output: R) -> Result<Self::Held, R>;

    /// Restores the output after the wait.
    fn release(held: Self::Held) -> R;
}

/// For a type that is `Send`.
#[derive(Debug)]
pub struct HoldAll;

impl<R: Send> Hold<R> for HoldAll {
    type Held = R;

    fn hold(output: R) -> Result<R, R> {
        Ok(output)
    }

    fn release(held: R) -> R {
        held
    }
}

/// For a `Result` whose value is `Send`, but whose error is not.
#[derive(Debug)]
pub struct HoldValue;

impl<T: Send, E> Hold<Result<T, E>> for HoldValue {
    type Held = T;

    fn hold(output: Result<T, E>) -> Result<T, Result<T, E>> {
        output.map_err(Err)
    }

    fn release(held: T) -> Result<T, E> {
        Ok(held)
    }
}

/// For any other type, including a generic one without a `Send` bound.
#[derive(Debug)]
pub struct HoldNothing;

impl<R> Hold<R> for HoldNothing {
    type Held = Infallible;

    fn hold(output: R) -> Result<Infallible, R> {
        Err(output)
    }

    fn release(held: Infallible) -> R {
        match held {}
    }
}

/// Asks about the output type `R`. Method resolution tries `self`, then `&self`, then `&mut self`.
#[derive(Debug)]
pub struct OutputProbe<R>(PhantomData<fn() -> R>);

/// The probe for a type that is written in the signature.
pub fn output_probe<R>() -> OutputProbe<R> {
    OutputProbe(PhantomData)
}

/// The probe for the type of a value.
pub fn output_probe_of<R>(_: &R) -> OutputProbe<R> {
    output_probe()
}

/// An output that is `Send`.
pub trait IsSend: Sized {
    /// The write waits after each output.
    fn __hold(self) -> HoldAll {
        HoldAll
    }
}

impl<R: Send> IsSend for OutputProbe<R> {}

/// A `Result` whose value is `Send`.
pub trait HasSendValue {
    /// The write waits after `Ok`.
    fn __hold(&self) -> HoldValue {
        HoldValue
    }
}

impl<T: Send, E> HasSendValue for OutputProbe<Result<T, E>> {}

/// Any other output.
pub trait MayNotBeSend {
    /// The write never waits.
    fn __hold(&mut self) -> HoldNothing {
        HoldNothing
    }
}

impl<R> MayNotBeSend for OutputProbe<R> {}

/// A `Result` under any name.
pub trait MayFail<R> {
    /// The test for an error.
    fn __has_failed(self) -> fn(&R) -> bool;
}

impl<T, E> MayFail<Result<T, E>> for OutputProbe<Result<T, E>> {
    fn __has_failed(self) -> fn(&Result<T, E>) -> bool {
        Result::is_err
    }
}

/// Any other output.
pub trait NeverFails<R> {
    /// A test that never holds.
    fn __has_failed(&self) -> fn(&R) -> bool {
        |_| false
    }
}

impl<R> NeverFails<R> for OutputProbe<R> {}
