//! Rule 1: a change of a cache reaches the entries that were made of it.

use std::sync::atomic::{AtomicU64, Ordering, fence};

use crate::engine::Engine;
use crate::engine::scope::{polled, reads_so_far};
use crate::fault_injection::{PlantedBug, planted};
use crate::key::without_version;
use crate::nested::{Dependent as _, Reads, Written};
use crate::sync::Arc;

/// Counts the changes of a cache, so that a loader can tell its own from those of others.
#[derive(Debug, Default)]
#[repr(align(128))]
pub(in crate::engine) struct Writes {
    begun: AtomicU64,
    ended: AtomicU64,
}

/// A change in progress. It is recorded when this is dropped, so also if a removed value panics.
#[must_use = "keep it until the cache is changed"]
pub(crate) struct Writing<'a> {
    engine: &'a Engine,
    written: Written<'a>,
    /// The number of writes that began before.
    number: u64,
    /// What the loader around this call has read, if all of it held and no other write was in progress.
    spared: Option<Arc<Reads>>,
}

impl Engine {
    /// Call it before the cache is changed, and drop the result after that, without a lock.
    pub(crate) fn writing<'a>(&'a self, written: Written<'a>) -> Writing<'a> {
        let number = self.writes.begun.fetch_add(1, Ordering::SeqCst);
        let mut writing = Writing { engine: self, number, written, spared: None };
        if let Some(reads) = reads_so_far() {
            writing.by_a_loader(reads);
        }
        if planted(PlantedBug::RecordedBeforeChange) {
            writing.record();
        }
        writing
    }
}

impl Writing<'_> {
    fn by_a_loader(&mut self, reads: Arc<Reads>) {
        let Some(ledger) = self.engine.ledger.get() else { return };
        if let Some(claim) = polled()
            && let Some(recursions) = claim.recursions.get()
        {
            recursions.forget();
        }
        if let Written::Value(key) = self.written
            && reads.has_key(ledger, &without_version(key))
        {
            self.written = Written::Rewritten(key);
            reads.rewrite(ledger, &without_version(key));
        }
        let is_alone = self.engine.writes.ended.load(Ordering::SeqCst) == self.number;
        self.spared = Some(reads).filter(|reads| is_alone && reads.hold_in(ledger));
    }

    fn record(&self) {
        // Pairs with the fence in `begin_read`.
        fence(Ordering::SeqCst);
        let (Some(ledger), validity) = (self.engine.ledger.get(), &self.engine.validity) else { return };
        if ledger.record(self.written, || validity.next_seq()) {
            self.engine.check_again();
            if !planted(PlantedBug::OtherCachesNotTold) {
                ledger.tell_dependents();
            }
        }
        if let Some(reads) = &self.spared {
            let stamp = validity.seq();
            if self.engine.writes.begun.load(Ordering::SeqCst) == self.number + 1 {
                reads.spare_habit(ledger, stamp);
            }
        }
    }
}

impl Drop for Writing<'_> {
    fn drop(&mut self) {
        if !planted(PlantedBug::RecordedBeforeChange) {
            self.record();
        }
        self.engine.writes.ended.fetch_add(1, Ordering::SeqCst);
    }
}
