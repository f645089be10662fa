//! Finds loaders whose own writes keep their values out of the cache.

use xxhash_rust::xxh3::xxh3_64;

use super::LoadReporter;
use crate::engine::claims::Claim;
use crate::entry::Entry;
use crate::problem::ProblemKind;

/// The most invalidated tags that a load remembers. Forgetting one can only cost a report.
const MAX_WRITTEN_TAGS: usize = 64;

impl LoadReporter<'_> {
    #[cold]
    pub(in crate::engine) fn record_written_tag(self, tag: &str) {
        let hash = xxh3_64(tag.as_bytes());
        let mut written = self.claim.rare_or_new().notes.written_tags.lock();
        if written.len() < MAX_WRITTEN_TAGS && !written.contains(&hash) {
            written.push(hash);
        }
    }

    /// Takes over the tags that the loader of a bulk call has invalidated.
    pub(in crate::engine) fn follow_written_tags(self, loader: &Claim) {
        let Some(of_loader) = loader.rare() else { return };
        let written = of_loader.notes.written_tags.lock().clone();
        if !written.is_empty() {
            *self.claim.rare_or_new().notes.written_tags.lock() = written;
        }
    }

    /// Reports a key whose loader invalidates what it has read or what it returns, in several loads in a row.
    /// Such a key is never cached.
    #[inline]
    pub(crate) fn check_own_writes(self, entry: &Entry, is_stored: bool) {
        if !is_stored && self.has_invalidated(entry) {
            self.count_self_invalidation();
        } else if let Some(version_table) = self.claim.engine.tracker().known_version_table() {
            // This load ends the series, as the second load of a "get or create" does.
            version_table.always_invalidates_itself(self.claim.key.hash_value(), false);
        }
    }

    /// Whether the loader has written after a cached call, or has invalidated a tag of its own entry.
    #[cold]
    fn has_invalidated(self, entry: &Entry) -> bool {
        if self.claim.loader.known_reads().is_some_and(|reads| reads.has_written()) {
            return true;
        }
        let Some(rare) = self.claim.rare() else { return false };
        let written = rare.notes.written_tags.lock();
        entry.tags.names().any(|tag| written.contains(&xxh3_64(tag.as_bytes())))
    }

    #[cold]
    fn count_self_invalidation(self) {
        if self
            .claim
            .engine
            .tracker()
            .version_table()
            .always_invalidates_itself(self.claim.key.hash_value(), true)
        {
            self.report_problem(
                ProblemKind::InvalidatesItself,
                &"that has happened in several loads in a row",
            );
        }
    }
}
