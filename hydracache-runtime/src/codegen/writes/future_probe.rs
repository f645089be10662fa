//! Finds out whether a write that is not `async` returns a future, under any name of its type.

use std::marker::PhantomData;
use std::pin::Pin;

use super::held_output::{Hold, OutputProbe, output_probe};
use super::returned_future::{AfterFuture, ReturnedFuture};

/// The answer for a type that is no future, or one that is wrapped.
#[derive(Debug)]
pub struct Awaited;

/// The answer for a future that may write after the invalidation.
#[derive(Debug)]
pub struct ReturnsFuture;

/// Refuses a write whose future cannot be wrapped.
#[diagnostic::on_unimplemented(
    message = "this write returns a future, and would invalidate before that future has run",
    label = "the attribute cannot wrap this type",
    note = "make the write an `async fn`, or move its work and its attribute to one",
    note = "if the write is complete when the function returns, use `#[invalidates(.., at = \"always\")]`"
)]
pub trait EndsWithItsBody {}

#[diagnostic::do_not_recommend]
impl EndsWithItsBody for Awaited {}

/// Compiles only for `Awaited`.
#[inline]
pub fn ends_with_its_body(_: impl EndsWithItsBody) {}

/// Asks about the return type `R`. Method resolution tries `self`, then `&self`, then `&mut self`.
#[derive(Debug)]
pub struct FutureProbe<R>(PhantomData<fn() -> R>);

/// The probe for a return value.
pub fn future_probe<R>(_: &R) -> FutureProbe<R> {
    FutureProbe(PhantomData)
}

/// Anything that can be awaited.
pub trait IsFuture: Sized {
    /// It is one.
    fn __is_future(self) -> ReturnsFuture {
        ReturnsFuture
    }
}

impl<R: IntoFuture> IsFuture for FutureProbe<R> {}

/// Selected for a `Result`, an `Option` or a `Vec` that contains a future.
pub trait HoldsFuture {
    /// It holds one.
    fn __is_future(&self) -> ReturnsFuture {
        ReturnsFuture
    }
}

impl<F: IntoFuture, E> HoldsFuture for FutureProbe<Result<F, E>> {}
impl<F: IntoFuture> HoldsFuture for FutureProbe<Option<F>> {}
impl<F: IntoFuture> HoldsFuture for FutureProbe<Vec<F>> {}

/// Any other type.
pub trait IsNoFuture {
    /// It is none.
    fn __is_future(&mut self) -> Awaited {
        Awaited
    }
}

impl<R> IsNoFuture for FutureProbe<R> {}

/// A boxed future that stays the same type when it is wrapped and boxed again.
///
/// That needs an output which outlives the box. No probe can ask for a lifetime, so the macro checks the
/// signature. But it cannot see the type parameters of an `impl` block. `Unpin` keeps those out: an ordinary
/// type has it, and a parameter only with that bound.
pub trait BoxedFuture: Future + Sized {
    /// Boxes the wrapper.
    fn boxed_again<H: Hold<Self::Output>>(wrapper: Wrapper<Self, H>) -> Self;
}

type Wrapper<F, H> = ReturnedFuture<F, fn() -> OutputProbe<<F as Future>::Output>, H>;

macro_rules! boxed_future {
    ($($bound:ident)*) => {
        impl<'a, T: Unpin + 'a> BoxedFuture for Pin<Box<dyn Future<Output = T> $(+ $bound)* + 'a>> {
            fn boxed_again<H: Hold<T>>(wrapper: Wrapper<Self, H>) -> Self {
                Box::pin(wrapper)
            }
        }
    };
}

boxed_future!();
boxed_future!(Send);
boxed_future!(Send Sync);

/// A `BoxedFuture`.
pub trait IsBoxedFuture<R>: Sized {
    /// The wrapper that acts.
    fn __wrapper(self) -> BoxAgain<R> {
        BoxAgain(PhantomData)
    }
}

impl<R: BoxedFuture> IsBoxedFuture<R> for FutureProbe<R> {}

/// Any other type.
pub trait IsNoBoxedFuture {
    /// The wrapper that does nothing.
    fn __wrapper(&self) -> LeaveAsIs {
        LeaveAsIs
    }
}

impl<R> IsNoBoxedFuture for FutureProbe<R> {}

/// Wraps a boxed future. [`LeaveAsIs`] has the same methods, so generated code works with either.
#[derive(Debug)]
pub struct BoxAgain<R>(PhantomData<fn() -> R>);

#[expect(clippy::unused_self, reason = "generated code cannot name the type")]
impl<R: BoxedFuture> BoxAgain<R> {
    /// `true`.
    pub fn wraps(&self) -> bool {
        true
    }

    /// The future is wrapped, whatever the probe has said.
    pub fn after_wrapping<A>(&self, _: A) -> Awaited {
        Awaited
    }

    /// The probe for the output of the future.
    pub fn output(&self) -> OutputProbe<R::Output> {
        output_probe()
    }

    /// See [`AfterFuture::around`].
    pub fn around(
        &self,
        after: AfterFuture,
        future: R,
        hold: impl Hold<R::Output>,
        has_failed: fn(&R::Output) -> bool,
    ) -> R {
        R::boxed_again(after.around(future, output_probe as fn() -> _, hold, has_failed))
    }
}

/// Wraps nothing.
#[derive(Debug)]
pub struct LeaveAsIs;

#[expect(clippy::unused_self, reason = "generated code cannot name the type")]
impl LeaveAsIs {
    /// `false`.
    #[inline]
    pub fn wraps(&self) -> bool {
        false
    }

    /// What the probe has said.
    #[inline]
    pub fn after_wrapping<A>(&self, is_future: A) -> A {
        is_future
    }

    /// A probe whose answers nobody uses.
    #[inline]
    pub fn output(&self) -> OutputProbe<()> {
        output_probe()
    }

    /// Returns `output`.
    pub fn around<R>(&self, _: AfterFuture, output: R, _: impl Hold<()>, _: fn(&()) -> bool) -> R {
        output
    }
}
