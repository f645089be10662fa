//! Finds errors in a value whose type is known. That needs no serde, which most errors lack.
//!
//! A trait cannot ask which fields of a tuple have a `Result`. So the attribute reads that from the return
//! type, and passes it as a *pattern*: [`NoResult`], [`InOk`], or a tuple of patterns. Containers are left
//! out, so the pattern of `Vec<(u8, Result<T, E>)>` is `(NoResult, InOk<NoResult>)`.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap, HashMap, HashSet, LinkedList, VecDeque};
use std::marker::PhantomData;
use std::sync::Arc;

/// The pattern of a part that is not searched.
#[derive(Debug)]
pub struct NoResult;

/// The pattern of a `Result`. `P` is that of the value in its `Ok`.
#[derive(Debug)]
pub struct InOk<P>(PhantomData<P>);

/// Each pattern but [`NoResult`].
pub trait WithResult {}

impl<P> WithResult for InOk<P> {}

/// A type that has `Result`s where the pattern `P` says.
pub trait Results<P> {
    /// How many `Result`s the pattern has.
    const COUNT: usize;

    /// Whether one of them is an `Err`.
    fn has_error(&self) -> bool;
}

impl<T: ?Sized> Results<NoResult> for T {
    const COUNT: usize = 0;

    fn has_error(&self) -> bool {
        false
    }
}

impl<P, T: Results<P>, E> Results<InOk<P>> for Result<T, E> {
    const COUNT: usize = 1 + T::COUNT;

    fn has_error(&self) -> bool {
        match self {
            Ok(value) => T::has_error(value),
            Err(_) => true,
        }
    }
}

macro_rules! containers {
    ($([$($generics:tt)*] $container:ty, |$value:ident| $members:expr;)*) => {$(
        impl<P: WithResult, T: Results<P> $($generics)*> Results<P> for $container {
            const COUNT: usize = T::COUNT;

            fn has_error(&self) -> bool {
                let $value = self;
                $members.any(T::has_error)
            }
        }
    )*};
}

containers! {
    [] Option<T>, |option| option.iter();
    [+ ?Sized] Arc<T>, |shared| std::iter::once(&**shared);
    [+ ?Sized] Box<T>, |boxed| std::iter::once(&**boxed);
    [+ ?Sized] &T, |borrowed| std::iter::once(*borrowed);
    [+ ?Sized + ToOwned] Cow<'_, T>, |cow| std::iter::once(&**cow);
    [] [T], |list| list.iter();
    [, const N: usize] [T; N], |list| list.iter();
    [] Vec<T>, |list| list.iter();
    [] VecDeque<T>, |list| list.iter();
    [] LinkedList<T>, |list| list.iter();
    [] BinaryHeap<T>, |heap| heap.iter();
    [] BTreeSet<T>, |set| set.iter();
    [, S] HashSet<T, S>, |set| set.iter();
    [, K] BTreeMap<K, T>, |map| map.values();
    [, K, S] HashMap<K, T, S>, |map| map.values();
}

/// An alias hides its `Result` from the attribute. It is usually the second of a pair, as in `(Id, Fetched)`.
impl<P, A, B: Results<InOk<P>>> Results<InOk<P>> for (A, B) {
    const COUNT: usize = B::COUNT;

    fn has_error(&self) -> bool {
        B::has_error(&self.1)
    }
}

/// Implements the traits for a tuple of these fields, and for each shorter one.
macro_rules! tuples {
    () => {};
    ($first_value:ident: $first:ident $first_pattern:ident, $($value:ident: $field:ident $pattern:ident,)*) => {
        impl<$first_pattern, $($pattern),*> WithResult for ($first_pattern, $($pattern),*) {}

        impl<$first_pattern, $($pattern,)* $first: Results<$first_pattern>, $($field: Results<$pattern>),*>
            Results<($first_pattern, $($pattern),*)> for ($first, $($field),*)
        {
            const COUNT: usize = $first::COUNT $(+ $field::COUNT)*;

            fn has_error(&self) -> bool {
                let ($first_value, $($value),*) = self;
                $first::has_error($first_value) $(|| $field::has_error($value))*
            }
        }

        tuples!($($value: $field $pattern,)*);
    };
}

tuples!(
    v1: T1 P1, v2: T2 P2, v3: T3 P3, v4: T4 P4, v5: T5 P5, v6: T6 P6, v7: T7 P7, v8: T8 P8, v9: T9 P9,
    v10: T10 P10, v11: T11 P11, v12: T12 P12,
);
