//! The result of a load.

use std::marker::PhantomData;
use std::time::Duration;

use crate::entry::Entry;
use crate::entry::cached::{Origin, Source};
use crate::sync::Arc;

/// A value of type `T` with its source and age.
#[derive(Debug)]
pub(crate) struct Loaded<T> {
    value: Held<T>,
    source: Source,
    age: Duration,
}

#[derive(Debug)]
enum Held<T> {
    /// A value that was loaded without the cache.
    Own(T),
    /// A value that is shared with the cache and with other callers.
    Shared(Arc<Entry>, PhantomData<fn() -> T>),
}

impl<T: Clone + Send + Sync + 'static> Loaded<T> {
    /// The value of an entry, which must have been read as a `T` before.
    pub(crate) fn new(entry: Arc<Entry>, source: Source, age: Duration) -> Self {
        Self { value: Held::Shared(entry, PhantomData), source, age }
    }

    /// A value that was loaded without the cache.
    pub(crate) fn uncached(value: T) -> Self {
        Self { value: Held::Own(value), source: Source::Uncached, age: Duration::ZERO }
    }

    pub(crate) fn origin(&self) -> Origin {
        Origin { source: self.source, age: self.age }
    }

    pub(super) fn entry(&self) -> Option<&Arc<Entry>> {
        if let Held::Shared(entry, _) = &self.value { Some(entry) } else { None }
    }

    #[inline]
    pub(super) fn value(&self) -> &T {
        match &self.value {
            Held::Own(value) => value,
            Held::Shared(entry, _) => {
                let value = entry.stored.value().and_then(|(value, _)| value.downcast_ref::<T>());
                value.expect("`Loaded<T>` is only built from a `T`")
            }
        }
    }

    /// Returns the value. Clones it if it is shared.
    #[inline]
    pub(crate) fn into_value(self) -> T {
        if let Held::Own(value) = self.value { value } else { self.value().clone() }
    }
}
