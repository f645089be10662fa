//! What generated code tells the audit: how to compare values, and whether the body can run twice.

use std::marker::PhantomData;

use crate::audit::{Compare, Comparison};
use crate::entry::type_info::value_as;

/// Whether the closure `L` with the arguments of a call can be copied.
pub trait Runs<L> {
    /// How to copy it.
    const COPY: Option<fn(&L) -> L>;
}

/// The attribute does not know that all arguments are `Clone`.
#[derive(Debug)]
pub struct Once;

/// It does.
#[derive(Debug)]
pub struct Again;

impl<L> Runs<L> for Once {
    const COPY: Option<fn(&L) -> L> = None;
}

impl<L: Clone> Runs<L> for Again {
    const COPY: Option<fn(&L) -> L> = Some(L::clone);
}

/// Selected if values that cannot be encoded are `PartialEq`.
pub trait CanCompare {
    /// Their comparison.
    fn comparison(&self) -> Option<Compare>;
}

impl<V: PartialEq + 'static> CanCompare for PhantomData<V> {
    fn comparison(&self) -> Option<Compare> {
        Some(|one, other| {
            if value_as::<V>(one) == value_as::<V>(other) {
                Comparison::Same
            } else {
                Comparison::Differs(Vec::new())
            }
        })
    }
}

/// Selected for all other values.
pub trait CannotCompare {
    /// None.
    fn comparison(&self) -> Option<Compare> {
        None
    }
}

impl<V> CannotCompare for &PhantomData<V> {}
