//! Key segments that an explicit `key` may leave out with a warning instead of an error.
//!
//! Programs were written before these types could be part of a key, and must keep compiling. So each type of
//! another crate that gets a `KeySegment` implementation belongs here too.

use std::borrow::Cow;
use std::cmp::{Ordering, Reverse};
use std::collections::{BTreeMap, BTreeSet, BinaryHeap, HashMap, HashSet, LinkedList, VecDeque};
use std::ffi::{CStr, CString, OsStr, OsString};
use std::marker::PhantomData;
use std::net::{SocketAddr, SocketAddrV4, SocketAddrV6};
use std::num::{NonZero, Saturating, Wrapping};
use std::ops::{Bound, Range, RangeFrom, RangeFull, RangeInclusive, RangeTo, RangeToInclusive};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use crate::key::IgnoreCase;

/// One of these types, or a type that may contain one.
pub trait OnlyWarned {}

macro_rules! only_warned {
    ($($generics:tt $($t:ty),*;)*) => {$($(only_warned!($generics $t);)*)*};
    ([$($generics:tt)*] $t:ty) => {
        impl<$($generics)*> OnlyWarned for $t {}
    };
}
only_warned! {
    [] f32, f64, NonZero<char>, Ordering, RangeFull;
    [] Path, PathBuf, OsStr, OsString, CStr, CString;
    [] Duration, SystemTime, SocketAddr, SocketAddrV4, SocketAddrV6;
    [T] VecDeque<T>, LinkedList<T>, BinaryHeap<T>, BTreeSet<T>;
    [T] Range<T>, RangeFrom<T>, RangeInclusive<T>, RangeTo<T>, RangeToInclusive<T>, Bound<T>;
    [T] Wrapping<T>, Saturating<T>, Reverse<T>;
    [T: ?Sized] PhantomData<T>;
    [A, B] HashSet<A, B>, BTreeMap<A, B>, Result<A, B>;
    [K, V, S] HashMap<K, V, S>;
    [T: OnlyWarned + ?Sized] &T, &mut T, Box<T>, Rc<T>, Arc<T>;
    [T: OnlyWarned + ToOwned + ?Sized] Cow<'_, T>;
    [T: OnlyWarned] Option<T>, Vec<T>, [T], IgnoreCase<T>;
    [T: OnlyWarned, const N: usize] [T; N];
}

#[cfg(feature = "url")]
impl OnlyWarned for url::Url {}

/// All tuples, because no bound can say that any of the members is such a type.
macro_rules! tuples {
    () => {};
    ($first:ident $($rest:ident)*) => {
        impl<$first, $($rest),*> OnlyWarned for ($first, $($rest,)*) {}
        tuples!($($rest)*);
    };
}
tuples!(A B C D E F G H I J K L);
