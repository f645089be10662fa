//! Looks for a value in the second tier, without a load.

use crate::base::error::CacheResult;
use crate::base::sync::Arc;
use crate::cache::key_ops::KeyOps;
use crate::cache::key_ops::tier::{Finder, READS, Reads};
use crate::engine::FillToken;
use crate::engine::context::frame;
use crate::entry::Entry;
use crate::entry::value::Format;
use crate::event::Count;
use crate::key::tag::EntryTags;
use crate::problem::ProblemKind;
use crate::sharing::announcements::with_found_writes;
use crate::sharing::dependencies::dependencies_by_name;
use crate::sharing::tier_protocol::{FoundInTier, Taken, Taker, second_tier};

/// The builder calls this before it gives a cache a tier.
pub(crate) fn enable_tier_reads() {
    READS.get_or_init(|| Reads {
        find: |ops, text, format, finder| Box::pin(ops.read_tier(text, format, finder)),
        contains: |ops, text| Box::pin(ops.tier_contains(text)),
    });
}

impl KeyOps<'_> {
    async fn read_tier(
        &self,
        text: &str,
        format: &Format,
        finder: Finder,
    ) -> CacheResult<Option<Arc<Entry>>> {
        let Some(tier) = second_tier(self.engine) else { return Ok(None) };
        // A memory-only value has no fingerprint, and is never in a tier.
        let Some(fingerprint) = format.fingerprint(self.version) else { return Ok(None) };
        if self.engine.databases().are_mixed(text) {
            return Ok(None);
        }
        // The token is taken before the tier is read, so that an invalidation meanwhile refuses the copy.
        let token = self.fill_token(text)?;
        let hiders = with_found_writes(self.engine, self.engine.hidings.snapshot());
        let mut value = None;
        let taker = Taker {
            format,
            settings: self.engine.entry_maker().settings(&finder.options, self.version)?,
            hook: finder.hook.as_ref(),
            expects_tags: false,
            on_unreadable: &|error| self.report_problem(ProblemKind::NotDecoded, error),
        };
        let mut take = |found: &FoundInTier| taker.take(tier, self.engine, found, &mut value);
        let found = tier.find(self.engine, token.key(), fingerprint, format.type_name(), &mut take).await;
        match (found, value) {
            (Some(found), Some(value)) if !found.is_hidden(&hiders, token.key()) => {
                self.copy(&token, found, value, finder)
            }
            _ => Ok(None),
        }
    }

    /// Builds the entry of a value of the tier, and keeps it in memory if `finder` allows that. `None` if the
    /// value is not fresh by the options of `finder`.
    fn copy(
        &self,
        token: &FillToken,
        found: FoundInTier,
        taken: Taken,
        finder: Finder,
    ) -> CacheResult<Option<Arc<Entry>>> {
        let (value, overrides) = taken;
        let (key, read_stamp) = self.engine.writer().check_token(token)?;
        let mut options = finder.options;
        // The tags of the record replace those of the options. The record has those of the module too, and
        // may have as many as an entry can.
        options.tags.clear();
        let mut spec = self.spec(key.as_str(), &options.tags(found.tags.iter().map(String::as_str)))?;
        if let Some(overrides) = overrides {
            overrides.apply(self.engine, &mut spec)?;
        }
        spec.dependencies =
            dependencies_by_name(self.engine, &found.inner, key.as_str(), &spec.tags, read_stamp.stamp);
        let read_at = found.life.read_at;
        found.limit(&mut spec);
        if spec.times(read_stamp).fresh_until <= read_at {
            return Ok(None);
        }
        if frame::is_tracked() {
            self.engine.tracker().track_key(read_stamp.stamp, key.as_str(), None);
        }
        self.count(Count::TierHit);
        match self.engine.entry_maker().entry(key.as_key(), value, read_stamp, &mut spec) {
            Ok(entry) if finder.keeps_copy && !spec.settings.stores_nothing() => {
                self.engine.writer().fill(key, Arc::clone(&entry));
                Ok(Some(entry))
            }
            // An entry that the memory does not accept is returned all the same, and stays in the tier.
            Ok(entry) | Err((entry, _)) => {
                self.engine.tracker().track_entry(key.as_key(), &entry);
                Ok(Some(entry))
            }
        }
    }

    async fn tier_contains(&self, text: &str) -> bool {
        let (Some(tier), Ok(key)) = (second_tier(self.engine), self.owned_key(text)) else { return false };
        let mut take = |_: &FoundInTier| Some(EntryTags::default());
        let hiders = with_found_writes(self.engine, self.engine.hidings.snapshot());
        for fingerprint in tier.types_of(key.as_str()).await {
            let found = tier.find(self.engine, key.as_str(), fingerprint, "", &mut take).await;
            if found.is_some_and(|found| !found.is_hidden(&hiders, key.as_str())) {
                return true;
            }
        }
        false
    }
}
