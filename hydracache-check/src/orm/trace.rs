//! What `flow` tells `proofs` about each call.

use std::ops::Range;
use std::ptr;

use foldhash::HashMap;

use super::value::{TableId, Value, WriteId};

/// What `flow` has found at each call that is not of the program's own function, by the call's address.
#[derive(Default)]
pub(super) struct Trace(HashMap<*const (), Seen>);

pub(super) struct Seen {
    pub(super) name: String,
    /// The receiver of a method, or the type before the name of a function.
    pub(super) receiver: Value,
    /// The receiver's table.
    pub(super) table: Option<TableId>,
    pub(super) arguments: Vec<Value>,
    /// The writes that the call begins.
    pub(super) writes: Range<WriteId>,
}

impl Trace {
    pub(super) fn add<T>(&mut self, call: &T, seen: Seen) {
        self.0.insert(ptr::from_ref(call).cast(), seen);
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &Seen> {
        self.0.values()
    }

    pub(super) fn get<T>(&self, call: &T) -> Option<&Seen> {
        self.0.get(&ptr::from_ref(call).cast())
    }
}
