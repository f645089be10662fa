//! Finds arguments that an explicit `key` forgets, so that calls with different results would share one
//! entry.
//!
//! Generated code calls `check` on a [`LeftOut`] for each argument that is neither in the key nor in
//! `skip(..)`. Method resolution tries the implementations in the order in which they stand here. An inherent
//! method comes first, but only if the bound of its block holds.

use std::marker::PhantomData;

use crate::key::KeySegment;

/// An argument that is neither in the key nor in `skip(..)`.
#[derive(Debug)]
pub struct LeftOut<T: ?Sized>(PhantomData<fn(&T)>);

/// Marks an argument as left out.
#[inline]
pub const fn left_out<T: ?Sized>(_: &T) -> LeftOut<T> {
    LeftOut(PhantomData)
}

/// Stands for the key in the error message.
#[derive(Debug)]
pub struct Key;

/// No type implements it. It exists for its error message.
#[diagnostic::on_unimplemented(
    message = "this argument is missing from the key",
    label = "calls that differ only in this `{T}` would share one entry",
    note = "add it to the key, as in `key = \"invoice:{{tenant}}:{{id}}\"`, or, if the result does not depend on it, to \
            `skip(..)`"
)]
pub trait Contains<T: ?Sized> {}

impl<T: KeySegment + ?Sized> LeftOut<T> {
    /// A compiler error: this type can be part of a key.
    #[inline]
    pub const fn check(&self)
    where
        Key: Contains<T>,
    {
    }
}

/// Selected for types that can be told apart, but cannot be part of a key yet.
pub trait MayMatter {
    /// A compiler warning.
    #[deprecated(
        note = "this argument is missing from the key: derive `hydracache::KeySegment` for its type and add it, add an expression \
                such as `key = (id, price.to_bits())`, or add it to `skip(..)`"
    )]
    #[inline]
    fn check(&self) {}
}

impl<T: PartialEq + ?Sized> MayMatter for LeftOut<T> {}

/// Selected for all other types, such as database pools and clients.
pub trait CannotMatter {
    /// Nothing to report.
    #[inline]
    fn check(&self) {}
}

impl<T: ?Sized> CannotMatter for &LeftOut<T> {}
