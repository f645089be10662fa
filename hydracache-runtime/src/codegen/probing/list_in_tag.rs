//! Refuses a list in the placeholder of a tag. `"user:{ids}"` looks like a tag for each id, but would be one
//! tag that nothing else has.
//!
//! Behind a type parameter, [`KeySegment::IS_LIST`](crate::KeySegment::IS_LIST) finds the same types.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap, HashMap, HashSet, LinkedList, VecDeque};
use std::fmt::Display;
use std::rc::Rc;
use std::sync::Arc;

use super::placeholder::Placeholder;

/// Selected for a list: its method takes `self`, and so precedes those of other placeholders.
pub trait OfList: Sized {
    /// The type of the elements.
    type Element;

    /// Compiles only for bytes, which `format!` cannot write.
    fn __display(self) -> Option<&'static dyn Display>
    where
        Self::Element: Byte,
    {
        None
    }
}

impl<T: List + ?Sized> OfList for Placeholder<'_, T> {
    type Element = T::Element;
}

/// The element of the only lists that are one id.
#[diagnostic::on_unimplemented(
    message = "the placeholder of a tag cannot be a list",
    label = "this would be one tag for the whole list",
    note = "for a tag for each element, write a loop in the attribute: `for id in ids {{ tags = [\"user:{{id}}\"] }}`",
    note = "if the whole list is one id, write `tags = [hydracache::Tag::entity(\"path\", &parts)]`, or give it its own \
            type with `#[derive(KeySegment)]`"
)]
pub trait Byte {}

#[diagnostic::do_not_recommend]
impl Byte for u8 {}

/// A collection, or a pointer to one.
pub trait List {
    /// The element of a slice. Other collections have `()`, because they are no string of bytes.
    type Element;
}

macro_rules! lists {
    ($([$($generics:tt)*] $list:ty => $element:ty;)*) => {$(
        impl<$($generics)*> List for $list {
            type Element = $element;
        }
    )*};
}
lists! {
    [T] [T] => T;
    [T] Vec<T> => T;
    [T, const N: usize] [T; N] => T;
    [T] VecDeque<T> => ();
    [T] LinkedList<T> => ();
    [T] BinaryHeap<T> => ();
    [T] BTreeSet<T> => ();
    [T, S] HashSet<T, S> => ();
    [K, V] BTreeMap<K, V> => ();
    [K, V, S] HashMap<K, V, S> => ();
    [T: List] Option<T> => T::Element;
    [T: List + ?Sized] &T => T::Element;
    [T: List + ?Sized] &mut T => T::Element;
    [T: List + ?Sized] Box<T> => T::Element;
    [T: List + ?Sized] Arc<T> => T::Element;
    [T: List + ?Sized] Rc<T> => T::Element;
    [T: List + ToOwned + ?Sized] Cow<'_, T> => T::Element;
}
