//! Targets that use a `&mut` argument are evaluated again after the body, however that ends.

use std::panic::{AssertUnwindSafe, catch_unwind};

use crate::cache::pending_invalidation::PendingInvalidation;
use crate::engine::{Frame, TaskScope};

/// Borrows the arguments `A` during the body. Its drop evaluates the targets with `F`, which returns `None`
/// if it lacks another argument.
#[allow(missing_debug_implementations, reason = "an argument need not be `Debug`")]
pub struct Changing<'g, A, F: FnOnce(A) -> Option<Vec<PendingInvalidation>>> {
    of_guard: &'g mut Vec<PendingInvalidation>,
    /// `None` during the drop.
    lent: Option<(A, F)>,
    /// All that the targets could name.
    widest: Vec<PendingInvalidation>,
    /// A cancelled future may be dropped outside the scope of its runtime.
    scope: TaskScope,
}

impl<'g, A, F: FnOnce(A) -> Option<Vec<PendingInvalidation>>> Changing<'g, A, F> {
    /// The targets are added to `of_guard`.
    pub fn new(
        of_guard: &'g mut Vec<PendingInvalidation>,
        arguments: A,
        widest: Vec<PendingInvalidation>,
        evaluate: F,
    ) -> Self {
        Self { of_guard, lent: Some((arguments, evaluate)), widest, scope: TaskScope::current() }
    }

    /// The arguments, for the body.
    pub fn arguments(&mut self) -> &mut A {
        &mut self.lent.as_mut().expect("only the drop takes them").0
    }
}

impl<A, F: FnOnce(A) -> Option<Vec<PendingInvalidation>>> Drop for Changing<'_, A, F> {
    fn drop(&mut self) {
        let Some((arguments, evaluate)) = self.lent.take() else { return };
        let mut frame = Frame::current().in_scope(self.scope.clone());
        // The body may have left a value for which a target panics, as by an `unwrap`.
        let evaluated = catch_unwind(AssertUnwindSafe(|| frame.enter(|| evaluate(arguments))));
        let all = evaluated.ok().flatten().unwrap_or_else(|| std::mem::take(&mut self.widest));
        PendingInvalidation::add_new(self.of_guard, all);
    }
}

/// Asks whether an argument can be copied for those targets. Method resolution tries `self`, then `&self`.
#[derive(Debug)]
pub struct CopyForTargets<'a, T>(&'a T);

/// The probe for an argument.
pub fn copy_probe<T>(argument: &T) -> CopyForTargets<'_, T> {
    CopyForTargets(argument)
}

/// An argument that is `Clone`.
pub trait HasCopy<T> {
    /// The copy.
    fn __copy_for_targets(self) -> Option<T>;
}

impl<T: Clone> HasCopy<T> for CopyForTargets<'_, T> {
    fn __copy_for_targets(self) -> Option<T> {
        Some(self.0.clone())
    }
}

/// Any other argument.
pub trait HasNoCopy<T> {
    /// `None`.
    fn __copy_for_targets(&self) -> Option<T> {
        None
    }
}

impl<T> HasNoCopy<T> for CopyForTargets<'_, T> {}
