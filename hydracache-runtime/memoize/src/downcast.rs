//! Takes the virtual call out of a downcast.

use std::any::Any;
use std::ptr;

/// Whether `any` has the vtable that the calling code has for `T`. If so, the optimiser knows the answer of a
/// downcast that follows.
///
/// Neither answer proves anything: a type can have several vtables, and Rust may merge those of two types. So
/// `true` still needs the downcast, and `false` a search. A second vtable is rare if the code that made `any`
/// is `#[inline]`.
#[inline(always)]
pub(crate) fn has_vtable_of<T: Any>(any: &dyn Any) -> bool {
    ptr::eq::<dyn Any>(any, ptr::from_ref(any).cast::<T>())
}
