//! What an entry contains: a value, the bytes of one, or an error.

use std::any::Any;
use std::marker::PhantomData;
use std::mem::needs_drop;
use std::sync::OnceLock;

use bytes::Bytes;

use crate::entry::Unfinished;
use crate::entry::contained::Contained;
use crate::entry::type_info::{Mode, TypeInfo};
use crate::error::SharedError;
use crate::sync::Arc;

pub(crate) type AnyValue = dyn Any + Send + Sync;

/// The content of an entry. An entry and its content are in one allocation, so a hit reads fewer cache lines.
pub trait Content: Any + Send + Sync {
    /// The value and its type; `None` if there is no value, or only its bytes.
    fn value(&self) -> Option<(&AnyValue, &'static TypeInfo)> {
        None
    }

    /// The value in its own `Arc`, if it has one.
    fn in_arc(&self) -> Option<&Arc<AnyValue>> {
        None
    }
}

/// A value without a destructor, as a part of its entry.
struct InEntry<T, M>(T, PhantomData<M>);

/// The same with a destructor.
struct ContainedInEntry<T, M>(Contained<T>, PhantomData<M>);

/// A value in an `Arc` of its own, which callers can share.
pub(super) struct InArc<T, M>(Contained<Arc<AnyValue>>, PhantomData<fn() -> (T, M)>);

/// The bytes of a value, and the value after it was first read.
pub(super) struct Encoded {
    pub(super) bytes: Bytes,
    pub(super) decoded: OnceLock<(Contained<Arc<AnyValue>>, &'static TypeInfo)>,
}

/// A cached load error. It has its own type, so that no read mistakes it for a value.
pub(super) struct CachedError(pub(super) Contained<SharedError>);

impl<T: Send + Sync + 'static, M> InArc<T, M> {
    pub(super) fn new(value: T) -> Self {
        Self(Contained::new(Arc::new(value)), PhantomData)
    }
}

impl<T: Send + Sync + 'static, M: Mode<T>> Content for InEntry<T, M> {
    fn value(&self) -> Option<(&AnyValue, &'static TypeInfo)> {
        Some((&self.0, M::INFO))
    }
}

impl<T: Send + Sync + 'static, M: Mode<T>> Content for ContainedInEntry<T, M> {
    fn value(&self) -> Option<(&AnyValue, &'static TypeInfo)> {
        Some((&*self.0, M::INFO))
    }
}

impl<T: Send + Sync + 'static, M: Mode<T>> Content for InArc<T, M> {
    fn value(&self) -> Option<(&AnyValue, &'static TypeInfo)> {
        Some((&**self.0, M::INFO))
    }

    fn in_arc(&self) -> Option<&Arc<AnyValue>> {
        Some(&self.0)
    }
}

impl Content for Encoded {
    fn value(&self) -> Option<(&AnyValue, &'static TypeInfo)> {
        self.decoded.get().map(|(value, info)| (&***value, *info))
    }

    fn in_arc(&self) -> Option<&Arc<AnyValue>> {
        self.decoded.get().map(|(value, _)| &**value)
    }
}

impl Content for CachedError {}

/// An entry that has its value in the same allocation.
pub(super) fn in_entry<T: Send + Sync + 'static, M: Mode<T>>(value: T) -> Unfinished {
    if const { needs_drop::<T>() } {
        Unfinished::new(ContainedInEntry::<T, M>(Contained::new(value), PhantomData))
    } else {
        Unfinished::new(InEntry::<T, M>(value, PhantomData))
    }
}

/// An entry that caches a load error, in the form that waiting callers share.
pub(crate) fn of_error(error: SharedError) -> Unfinished {
    Unfinished::new(CachedError(Contained::new(error)))
}

/// An entry with the bytes of a value.
pub(crate) fn of_bytes(bytes: Bytes) -> Unfinished {
    Unfinished::new(Encoded { bytes, decoded: OnceLock::new() })
}

impl dyn Content {
    /// The content as a `C`, if it is one.
    #[inline]
    pub(super) fn as_a<C: 'static>(&self) -> Option<&C> {
        (self as &dyn Any).downcast_ref()
    }

    /// The value, if [`in_entry`] has stored it with these types.
    #[inline]
    pub(super) fn value_of<T: 'static, M: 'static>(&self) -> Option<&T> {
        if const { needs_drop::<T>() } {
            self.as_a::<ContainedInEntry<T, M>>().map(|content| &*content.0)
        } else {
            self.as_a::<InEntry<T, M>>().map(|content| &content.0)
        }
    }

    /// Whether the entry is a cached load error.
    pub(crate) fn is_failure(&self) -> bool {
        (self as &dyn Any).is::<CachedError>()
    }
}
