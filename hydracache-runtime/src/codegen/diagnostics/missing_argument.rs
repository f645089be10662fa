//! Finds arguments that an explicit `key` forgets, so that calls with different results would share one
//! entry.
//!
//! For each argument that is neither in the key nor in `skip(..)`, generated code calls `look` on a
//! [`LeftOut`] a few times, and then `check`. A `look` applies the first rule whose bound holds: method
//! resolution skips the others, and finds the next rule through `Deref`. A rule gives a verdict, or goes on
//! with the type inside a reference or a container.

#![allow(clippy::unused_self, reason = "method resolution selects a rule by its receiver")]

use std::hash::Hash;
use std::marker::PhantomData;
use std::ops::Deref;
use std::rc::Rc;
use std::sync::{Arc, Mutex, RwLock, atomic};

use serde::{Deserialize, Serialize};

use super::only_warned::OnlyWarned;
use crate::key::KeySegment;

/// An argument that is neither in the key nor in `skip(..)`, and the number of the rule to try.
#[derive(Debug)]
pub struct LeftOut<T: ?Sized, const RULE: u8 = 0>(PhantomData<fn(&T)>);

/// Marks an argument as left out.
#[inline]
pub const fn left_out<T: ?Sized>(_: &T) -> LeftOut<T> {
    LeftOut(PhantomData)
}

/// A type inside an argument. It starts after the rules for key segments, so it is never an error.
type Inside<T> = LeftOut<T, 2>;

macro_rules! rules {
    ($($rule:literal: [$($bounds:tt)*] => $verdict:ty;)*) => {$(
        impl<$($bounds)*> LeftOut<T, $rule> {
            /// Applies this rule.
            #[inline]
            pub const fn look(&self) -> $verdict {
                <$verdict>::NEW
            }
        }

        impl<T: ?Sized> Deref for LeftOut<T, $rule> {
            type Target = LeftOut<T, { $rule + 1 }>;

            #[inline]
            fn deref(&self) -> &Self::Target {
                &LeftOut(PhantomData)
            }
        }
    )*};
}
rules! {
    0: [T: KeySegment + OnlyWarned + ?Sized] => Data;
    1: [T: KeySegment + ?Sized] => Segment<T>;
    2: [T: PartialEq + ?Sized] => Data;
    3: [T: Hash + ?Sized] => Data;
    // Before the traits of serde, which shared state has too.
    4: [T: Holds + ?Sized] => Inside<T::Content>;
    5: ['de, T: Deserialize<'de>] => Data;
    // Such as the extractors of web frameworks.
    6: [T: Deref + ?Sized] => Inside<T::Target>;
    7: [T: Serialize + ?Sized] => Data;
    // Such as database pools and clients.
    8: [T: ?Sized] => Inside<NoData>;
}

impl<T: ?Sized, const RULE: u8> LeftOut<T, RULE> {
    const NEW: Self = Self(PhantomData);

    /// Nothing to report.
    #[inline]
    pub const fn check(&self) {}
}

/// A type that is data if its content is.
pub trait Holds {
    /// The content.
    type Content: ?Sized;
}

/// A content without any of the traits of data.
#[derive(Debug)]
pub struct NoData;

macro_rules! holders {
    ($($generics:tt $($holder:ty),* => $content:ty;)*) => {$($(holders!($generics $holder, $content);)*)*};
    ([$($generics:tt)*] $holder:ty, $content:ty) => {
        impl<$($generics)*> Holds for $holder {
            type Content = $content;
        }
    };
}
holders! {
    [T: ?Sized] &T, &mut T, Box<T>, Rc<T>, Arc<T> => T;
    [T] Option<T>, [T] => T;
    [T, const N: usize] [T; N] => T;
    // Shared state is a source of values, like a database.
    [T: ?Sized] Mutex<T>, RwLock<T> => NoData;
    [] atomic::AtomicBool, atomic::AtomicUsize, atomic::AtomicIsize => NoData;
    [] atomic::AtomicU8, atomic::AtomicU16, atomic::AtomicU32, atomic::AtomicU64 => NoData;
    [] atomic::AtomicI8, atomic::AtomicI16, atomic::AtomicI32, atomic::AtomicI64 => NoData;
}

/// The verdict on a type that can be part of a key.
#[derive(Debug)]
pub struct Segment<T: ?Sized>(PhantomData<fn(&T)>);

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

impl<T: ?Sized> Segment<T> {
    const NEW: Self = Self(PhantomData);

    /// The verdict stands.
    #[inline]
    pub const fn look(&self) -> &Self {
        self
    }

    /// A compiler error.
    #[inline]
    pub const fn check(&self)
    where
        Key: Contains<T>,
    {
    }
}

/// The verdict on a type whose values can be told apart.
#[derive(Debug)]
pub struct Data;

impl Data {
    const NEW: Self = Self;

    /// The verdict stands.
    #[inline]
    pub const fn look(&self) -> &Self {
        self
    }

    /// A compiler warning.
    #[deprecated(
        note = "this argument is missing from the key: add it, as in `key = (id, filter)`, or, if the result does not depend \
                on it, to `skip(..)`; a type without `KeySegment` needs `#[derive(hydracache::KeySegment)]` or \
                `hydracache::Serialized(&filter)`"
    )]
    #[inline]
    pub const fn check(&self) {}
}
