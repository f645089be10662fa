//! Finds out whether the loader of a call can outlive the call.

use std::future::Future;
use std::marker::PhantomData;

/// Selects at compile time how a loader runs. Method resolution prefers the trait with more references, if
/// its bounds hold.
#[derive(Debug)]
pub struct LoaderProbe<Fut>(PhantomData<fn() -> Fut>);

/// A probe for the future that `loader` returns.
pub fn probe<Fut>(_loader: &impl FnOnce() -> Fut) -> LoaderProbe<Fut> {
    LoaderProbe(PhantomData)
}

/// Selected for loaders that own everything they use and can move to another thread.
pub trait CanOutlive {
    /// The way to run the loader.
    fn mode(&self) -> Outlives;
}

impl<Fut: Future + Send + 'static> CanOutlive for &LoaderProbe<Fut> {
    fn mode(&self) -> Outlives {
        Outlives
    }
}

/// Selected for all other loaders.
pub trait StaysInPlace {
    /// The way to run the loader.
    fn mode(&self) -> InPlace;
}

impl<Fut> StaysInPlace for LoaderProbe<Fut> {
    fn mode(&self) -> InPlace {
        InPlace
    }
}

/// Runs a load that continues after its caller is dropped.
#[derive(Debug, Clone, Copy)]
pub struct Outlives;

/// Runs a load in the task of its caller. It is cancelled with the caller.
#[derive(Debug, Clone, Copy)]
pub struct InPlace;
