//! `get_many` and `warm` of handles.

use futures_util::FutureExt as _;

use crate::cache::fan_out::{self, Warmed};
use crate::codegen::return_type::Returned;

/// `Living<fn(&'a ()) -> T>` is `T` with `'a` for each elided lifetime. Bounds need named ones, and a macro
/// cannot see the one in `Cow<str>`.
pub type Living<F> = <F as Pointer>::Output;

/// A pointer to a function with one argument.
pub trait Pointer {
    /// Its return type.
    type Output;
}

impl<A, T> Pointer for fn(A) -> T {
    type Output = T;
}

/// What `warm` returns.
pub type WarmedOf<R> = Warmed<<R as Returned>::Error>;

/// What `get_many` returns.
pub type ValuesOf<R> = <R as Returned>::With<Vec<<R as Returned>::Value>>;

/// What `get_many` returns for a function that returns `Result<V, E>`.
pub type Values<V, E> = Result<Vec<V>, E>;

/// The values of all keys, or the first error.
pub async fn get_many<R: Returned, K, F: Future<Output = R::Output>>(
    keys: impl IntoIterator<Item = K>,
    mut call: impl FnMut(K) -> F,
) -> ValuesOf<R> {
    R::with(fan_out::load_each(keys, move |key| call(key).map(R::split)).await)
}

/// As [`get_many`], for a blocking function.
pub fn get_many_blocking<R: Returned, K>(
    keys: impl IntoIterator<Item = K>,
    call: impl FnMut(K) -> R::Output,
) -> ValuesOf<R> {
    R::with(keys.into_iter().map(call).map(R::split).collect())
}

/// Calls the function for all keys, also after an error.
pub async fn warm<R: Returned, K, F: Future<Output = R::Output>>(
    keys: impl IntoIterator<Item = K>,
    mut call: impl FnMut(K) -> F,
) -> WarmedOf<R> {
    fan_out::warm(keys, move |key| call(key).map(R::split)).await
}

/// As [`warm`], for a blocking function.
pub fn warm_blocking<R: Returned, K>(
    keys: impl IntoIterator<Item = K>,
    call: impl FnMut(K) -> R::Output,
) -> WarmedOf<R> {
    let mut ready = 0;
    let mut failed = Vec::new();
    for output in keys.into_iter().map(call) {
        match R::split(output) {
            Ok(_) => ready += 1,
            Err(error) => failed.push(error),
        }
    }
    Warmed { ready, failed }
}
