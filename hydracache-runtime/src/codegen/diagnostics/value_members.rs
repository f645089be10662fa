//! Names the member of a tuple or a map that keeps a value from being cached.
//!
//! The members are checked only if the whole value has failed. Otherwise a generic function whose bounds are
//! on the whole would not compile.

#![allow(clippy::unused_self, reason = "method resolution selects a check by its receiver")]

use std::marker::PhantomData;
use std::ops::Deref;

use crate::entry::value::CacheValue;

/// The members of a value of the type `V`.
#[derive(Debug)]
pub struct MembersOf<V>(PhantomData<fn() -> V>);

/// The members of a value of the type `V`.
#[inline]
pub const fn members_of<V>() -> MembersOf<V> {
    MembersOf(PhantomData)
}

impl<V: CacheValue> MembersOf<V> {
    /// Nothing to report.
    #[inline]
    pub const fn check<Member: ?Sized>(&self) {}
}

/// The members of a value that cannot be cached. Selected if the bound above does not hold.
#[derive(Debug)]
pub struct Suspects;

impl<V> Deref for MembersOf<V> {
    type Target = Suspects;

    fn deref(&self) -> &Suspects {
        &Suspects
    }
}

impl Suspects {
    /// A compiler error, if it is this member.
    pub const fn check<Member: CacheValue>(&self) {}
}
