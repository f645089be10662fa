//! What a call returns, without the types of its value and its error.

use std::time::Duration;

use crate::base::error::Error;
use crate::base::sync::Arc;
use crate::entry::Entry;
use crate::entry::cached::{Origin, Source};
use crate::entry::content::AnyValue;

pub(crate) type Answer = Result<Loaded, Failure>;

/// The values of some keys of a bulk call, by their positions in it. `None` for a key without one.
pub(crate) type ByPosition = Vec<(usize, Option<Arc<Entry>>)>;

/// A value with its source and age.
#[derive(Debug)]
pub(crate) struct Loaded {
    /// `None` for a value that was loaded without the cache, and is still in its loader.
    pub(crate) entry: Option<Arc<Entry>>,
    pub(crate) origin: Origin,
}

impl Loaded {
    pub(crate) const UNCACHED: Self = Self { entry: None, origin: Origin::UNCACHED };

    /// The value of an entry, which must have been read with the format of the call.
    #[inline]
    pub(crate) fn new(entry: Arc<Entry>, source: Source, age: Duration) -> Self {
        Self { entry: Some(entry), origin: Origin { source, age } }
    }

    #[inline]
    pub(crate) fn value(&self) -> Option<&AnyValue> {
        self.entry.as_deref().map(Entry::value)
    }
}

/// Why a call returns no value.
#[derive(Debug)]
pub(crate) enum Failure {
    /// The loader failed, in this call or in the load that it waited for. The error is in the
    /// [`ErrorSlot`](super::loader::ErrorSlot) of this poll.
    Loader,
    /// The cache stopped the load, for example with a timeout.
    Cache(Error),
}
