//! Copies of the arguments of a call: for closures of the value, and for a key in the background.

use std::borrow::Borrow;
use std::panic::AssertUnwindSafe;

use crate::base::sync::Arc;
use crate::entry::options::CacheOptions;
use crate::load::value_hook::{EntryOverrides, ValueHook};

/// An argument that a closure of the value can use.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be copied for a closure of the value",
    label = "a closure of the attribute uses this after the load, so it needs a copy",
    note = "add `#[derive(Clone)]` to the type, or write the tag as a template, as in \
            `tags = |post| [\"likes:{{viewer.id}}:{{post.id}}\"]`"
)]
pub trait GivenCapture {
    /// An owned copy.
    fn copy(&self) -> Captured<Self>;
}

#[diagnostic::do_not_recommend]
impl<T: ToOwned<Owned: Send + Sync + 'static> + ?Sized> GivenCapture for T {
    fn copy(&self) -> Captured<T> {
        Captured(Box::new(self.to_owned()))
    }
}

/// The copy of an argument. Its owned type is hidden, so that an argument without one is a single error.
#[allow(missing_debug_implementations, reason = "an argument need not be `Debug`")]
pub struct Captured<T: ?Sized>(Box<dyn Borrow<T> + Send + Sync>);

/// Copies an argument before the load.
pub fn capture<T: GivenCapture + ?Sized>(argument: &T) -> Captured<T> {
    argument.copy()
}

impl<T: ?Sized> Captured<T> {
    /// The argument, if the function takes a reference.
    pub fn borrowed(&self) -> &T {
        (*self.0).borrow()
    }

    /// The argument, if the function takes it by value.
    pub fn owned(&self) -> T
    where
        T: Clone,
    {
        self.borrowed().clone()
    }
}

/// Copies an argument if its type allows that. The inherent method takes precedence over [`CannotCopy`].
#[derive(Debug)]
pub struct CopyProbe<'a, T: ?Sized>(pub &'a T);

impl<T: ToOwned<Owned: Send + 'static> + ?Sized> CopyProbe<'_, T> {
    /// An owned copy.
    pub fn copy(&self) -> Option<Box<dyn Borrow<T> + Send>> {
        Some(Box::new(self.0.to_owned()))
    }
}

/// Selected for all other types.
pub trait CannotCopy<T: ?Sized> {
    /// No copy.
    fn copy(&self) -> Option<Box<dyn Borrow<T> + Send>> {
        None
    }
}

impl<T: ?Sized> CannotCopy<T> for CopyProbe<'_, T> {}

impl CacheOptions {
    /// Adds entry settings that depend on the loaded value and on this call.
    #[doc(hidden)]
    pub fn __with_value<V: 'static>(
        mut self,
        hook: impl Fn(&V, &mut EntryOverrides) + Send + Sync + 'static,
    ) -> Self {
        self.value_hook = Some(Arc::new(AssertUnwindSafe(Box::new(ValueHook::of(hook)))));
        self
    }
}
