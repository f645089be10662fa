//! The open transactions of `hydracache-db`, by their connection.
//!
//! An annotated write may get only the connection of such a transaction. It finds the commit list here.

use std::collections::BTreeMap;

use super::commit_list::CommitList;
use crate::base::sync::PlainMutex;

/// The commit lists, by the address of their connection.
static OPEN: PlainMutex<BTreeMap<usize, CommitList>> = PlainMutex::new(BTreeMap::new());

/// Connects a connection with the commit list of its transaction, until it is dropped.
#[derive(Debug)]
#[must_use = "writes find the list only while it lives"]
pub struct OpenTransaction {
    address: usize,
}

impl OpenTransaction {
    /// The connection must not move while the result lives. Another one could take its address, and its
    /// writes would then wait for the wrong commit.
    pub fn new<C: ?Sized>(connection: &C, list: &CommitList) -> Self {
        let address = address_of(connection);
        OPEN.lock().insert(address, list.clone());
        Self { address }
    }
}

impl Drop for OpenTransaction {
    fn drop(&mut self) {
        // Dropped after the lock is released, because this may drop a whole cache.
        let _list = OPEN.lock().remove(&self.address);
    }
}

pub(crate) fn address_of<C: ?Sized>(connection: &C) -> usize {
    std::ptr::from_ref(connection).cast::<()>().addr()
}

/// The commit list of the transaction on the connection at this address.
#[cold]
pub(crate) fn commit_list_at(address: usize) -> Option<CommitList> {
    OPEN.lock().get(&address).cloned()
}
