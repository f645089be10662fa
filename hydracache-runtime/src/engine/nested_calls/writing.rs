//! Rule 1: a change of a cache reaches the entries that were made of it.

use std::sync::atomic::{Ordering, fence};

use crate::base::fault_injection::{PlantedBug, planted};
use crate::dependency::{Dependent as _, Written};
use crate::engine::Engine;
use crate::engine::context::frame::{parent, reads_so_far};
use crate::key::without_version;

/// A change in progress. It is recorded when this is dropped, so also after a panic.
#[must_use = "keep it until the cache is changed"]
pub(crate) struct DependencyUpdate<'a> {
    engine: &'a Engine,
    written: Written<'a>,
}

impl Engine {
    /// Call it before the cache is changed, and drop the result after that, without a lock.
    pub(crate) fn writing<'a>(&'a self, mut written: Written<'a>) -> DependencyUpdate<'a> {
        if let Some(recursions) = parent().as_ref().and_then(|load| load.recursions.get()) {
            recursions.forget();
        }
        if let (Some(reads), Some(version_table)) = (reads_so_far(), self.version_table.get()) {
            reads.record_write();
            if let Written::Value(key) = written
                && reads.fills_absent(version_table, &without_version(key.as_str()))
            {
                written = Written::Rewritten(key);
            }
        }
        if let Some(version_table) = self.version_table.get() {
            version_table.record_time(written);
        }
        let writing = DependencyUpdate { engine: self, written };
        if planted(PlantedBug::RecordedBeforeChange) {
            writing.record();
        }
        writing
    }
}

impl DependencyUpdate<'_> {
    fn record(&self) {
        // Pairs with the fence in `begin_read`.
        fence(Ordering::SeqCst);
        let (Some(version_table), validity) = (self.engine.version_table.get(), &self.engine.validity) else {
            return;
        };
        if version_table.record(self.written, || validity.next_seq()) {
            self.engine.check_again();
            if !planted(PlantedBug::OtherCachesNotTold) {
                version_table.tell_dependents();
            }
        }
    }
}

impl Drop for DependencyUpdate<'_> {
    fn drop(&mut self) {
        if !planted(PlantedBug::RecordedBeforeChange) {
            self.record();
        }
    }
}
