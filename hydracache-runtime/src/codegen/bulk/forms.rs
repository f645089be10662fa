//! The types of a bulk function: its keys, and the map or list that it returns.

use std::collections::{BTreeMap, HashMap};
use std::hash::{BuildHasher, Hash};
use std::marker::PhantomData;

use crate::codegen::return_type::Returned;

/// The return value of a bulk function.
#[diagnostic::on_unimplemented(
    message = "`{Self}` does not hold values by key",
    label = "a bulk function returns the values of its keys",
    note = "return a `HashMap` or a `BTreeMap` of keys and values, or a `Vec` of values with `by = |value| value.id`"
)]
pub trait Collection {
    /// The type of one value.
    type Value;

    /// Any one of the values.
    fn into_one(self) -> Option<Self::Value>;
}

impl<K, V, S> Collection for HashMap<K, V, S> {
    type Value = V;

    fn into_one(self) -> Option<V> {
        self.into_values().next()
    }
}

impl<K, V> Collection for BTreeMap<K, V> {
    type Value = V;

    fn into_one(self) -> Option<V> {
        self.into_values().next()
    }
}

impl<V> Collection for Vec<V> {
    type Value = V;

    fn into_one(self) -> Option<V> {
        self.into_iter().next()
    }
}

/// A map by the keys of a bulk function.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a map with keys of the type `{K}`",
    label = "a bulk function returns the values of its keys",
    note = "the keys of the map are what `bulk` names, such as `HashMap<u64, User>` for `ids: &[u64]`; a `Vec` of values \
            needs `by = |value| value.id`"
)]
pub trait MapOf<K>: Collection {
    /// The entries of the map.
    fn pairs(self) -> Vec<(K, Self::Value)>;

    /// A map of these entries.
    fn of_pairs(pairs: Vec<(K, Self::Value)>) -> Self;
}

impl<K: Eq + Hash, V, S: BuildHasher + Default> MapOf<K> for HashMap<K, V, S> {
    fn pairs(self) -> Vec<(K, V)> {
        self.into_iter().collect()
    }

    fn of_pairs(pairs: Vec<(K, V)>) -> Self {
        pairs.into_iter().collect()
    }
}

impl<K: Ord, V> MapOf<K> for BTreeMap<K, V> {
    fn pairs(self) -> Vec<(K, V)> {
        self.into_iter().collect()
    }

    fn of_pairs(pairs: Vec<(K, V)>) -> Self {
        pairs.into_iter().collect()
    }
}

/// How a bulk function returns its values: as a map or as a list.
pub trait Form<K, V> {
    /// The type of the collection.
    type All;

    /// Whether the collection can hold several values for one key.
    fn is_list(&self) -> bool;

    /// The keys with their values.
    fn split(&self, all: Self::All) -> Vec<(K, V)>;

    /// A collection of these values.
    fn gather(&self, pairs: Vec<(K, V)>) -> Self::All;
}

/// Values in a map.
#[derive(Debug)]
pub struct Map<M>(PhantomData<fn() -> M>);

/// For functions that return a map.
pub fn map<K, M: MapOf<K>>() -> Map<M> {
    Map(PhantomData)
}

impl<K, M: MapOf<K>> Form<K, M::Value> for Map<M> {
    type All = M;

    fn is_list(&self) -> bool {
        false
    }

    fn split(&self, all: M) -> Vec<(K, M::Value)> {
        all.pairs()
    }

    fn gather(&self, pairs: Vec<(K, M::Value)>) -> M {
        M::of_pairs(pairs)
    }
}

/// Values in a list.
#[derive(Debug)]
pub struct List<By>(By);

/// For functions that return a list. `by` returns the key of a value.
pub fn list<K, V, By: Fn(&V) -> K>(by: By) -> List<By> {
    List(by)
}

impl<K, V, By: Fn(&V) -> K> Form<K, V> for List<By> {
    type All = Vec<V>;

    fn is_list(&self) -> bool {
        true
    }

    fn split(&self, all: Vec<V>) -> Vec<(K, V)> {
        all.into_iter().map(|value| ((self.0)(&value), value)).collect()
    }

    fn gather(&self, pairs: Vec<(K, V)>) -> Vec<V> {
        pairs.into_iter().map(|(_, value)| value).collect()
    }
}

/// The type of one key.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be a key of a bulk function",
    label = "the keys of a bulk function are cloned and compared",
    note = "derive `Clone`, `PartialEq`, `Eq` and `Hash` for it"
)]
pub trait BulkArgument: Eq + Hash + Clone {}

#[diagnostic::do_not_recommend]
impl<K: Eq + Hash + Clone> BulkArgument for K {}

/// The keys of a call, owned by it.
pub fn keys_of<K: BulkArgument>(keys: &[K]) -> Vec<K> {
    keys.to_vec()
}

/// A key that another call can load.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be a key of a function with `batch`",
    label = "`batch` passes keys to calls on other threads",
    note = "use a type that is `Send` and `Sync`, or remove `batch`"
)]
pub trait BatchArgument: BulkArgument + Send + Sync + 'static {}

#[diagnostic::do_not_recommend]
impl<K: BulkArgument + Send + Sync + 'static> BatchArgument for K {}

/// The return type of `one`: that of the function, with an optional value instead of the collection.
pub type OneOf<R> = <R as Returned>::With<Option<<<R as Returned>::Value as Collection>::Value>>;

/// The value that a call with one key has returned.
pub fn one<R: Returned<Value: Collection>>(output: R::Output) -> OneOf<R> {
    R::with(R::split(output).map(Collection::into_one))
}

/// Finds out whether the values of a bulk function are `Option`s. Then `none` is about them, and otherwise
/// about the keys that the function leaves out.
#[derive(Debug)]
pub struct OptionProbe<V>(pub PhantomData<V>);

/// The probe for the type of a value.
pub fn option_probe<V>(_: &V) -> OptionProbe<V> {
    OptionProbe(PhantomData)
}

/// Selected for an `Option`.
pub trait IsOption<V> {
    /// Whether a value is `None`, if it can be.
    fn __none_test(&self) -> Option<fn(&V) -> bool>;
}

impl<T> IsOption<Option<T>> for &OptionProbe<Option<T>> {
    fn __none_test(&self) -> Option<fn(&Option<T>) -> bool> {
        Some(Option::is_none)
    }
}

/// Selected for all other values.
pub trait IsNoOption<V> {
    /// `None`.
    fn __none_test(&self) -> Option<fn(&V) -> bool> {
        None
    }
}

impl<V> IsNoOption<V> for OptionProbe<V> {}
