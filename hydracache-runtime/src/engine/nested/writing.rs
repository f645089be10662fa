//! Rule 1: a change of a cache reaches the entries that were made of it.

use std::borrow::Cow;
use std::sync::atomic::{Ordering, fence};

use crate::engine::Engine;
use crate::engine::scope::{polled, reads_so_far};
use crate::fault_injection::{PlantedBug, planted};
use crate::key::without_version;
use crate::nested::{Dependent as _, Kind, Reads, Written};
use crate::sync::Arc;

/// A change in progress. It is recorded when this is dropped, so also if a removed value panics.
#[must_use = "keep it until the cache is changed"]
pub(crate) struct Writing<'a> {
    engine: &'a Engine,
    written: Written<'a>,
    /// A dependency of the loader around this call that the change does not break.
    spared: Option<(Arc<Reads>, Kind, Cow<'a, str>)>,
}

impl Engine {
    /// Call it before the cache is changed, and drop the result after that, without a lock.
    pub(crate) fn writing<'a>(&'a self, written: Written<'a>) -> Writing<'a> {
        let mut writing = Writing { engine: self, written, spared: None };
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
        let (kind, text) = match self.written {
            Written::Key(key) => (Kind::Key, without_version(key)),
            Written::Tag(tag) => (Kind::Tag, tag.into()),
            Written::Value(key) if reads.has_key(ledger, &without_version(key)) => {
                self.written = Written::Rewritten(key);
                return reads.rewrite(ledger, &without_version(key));
            }
            _ => return,
        };
        self.spared = reads.is_own_habit(ledger, kind, &text).then_some((reads, kind, text));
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
        if let Some((reads, kind, text)) = &self.spared {
            reads.renew(ledger, *kind, text, validity.seq());
        }
    }
}

impl Drop for Writing<'_> {
    fn drop(&mut self) {
        if !planted(PlantedBug::RecordedBeforeChange) {
            self.record();
        }
    }
}
