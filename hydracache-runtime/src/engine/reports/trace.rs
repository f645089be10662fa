//! The lines of the log at the level TRACE: one for each hit, miss and invalidation.
//!
//! An argument may be a secret, so no line has a key or a tag. Its `entry` is a part of the key's hash, by
//! which the lines of one key can be found.
//!
//! A hit does not ask `tracing`. It asks the flag that it reads for event subscribers anyway, and misses and
//! the sweeper keep that flag up to date.

use tracing::level_filters::LevelFilter;
use tracing::{Level, field};

use super::observation::Reporter;
use super::observation::Scope;
use crate::base::error::unescaped;
use crate::engine::Initiator;
use crate::event::{CacheEventKind, MissReason};
use crate::key::{Key, KeyRef, namespace_of_function};

impl Reporter<'_> {
    /// A quick test: `false` if no subscriber wants any line at this level.
    #[inline]
    pub(super) fn may_trace() -> bool {
        LevelFilter::current() >= LevelFilter::TRACE
    }

    /// Makes hits leave the thread-local caches while the log wants their lines.
    pub(in crate::engine) fn follow_log_level(self) {
        let was_logged = self.engine.events.watched().is_logged();
        // This thread does not see a subscriber that is set for another one, so only the level ends it.
        let is_logged = Self::may_trace() && (was_logged || tracing::event_enabled!(Level::TRACE));
        if is_logged != was_logged {
            self.engine.events.log_reads(is_logged);
        }
    }

    #[cold]
    pub(super) fn trace_hit(self, kind: CacheEventKind, key: KeyRef<'_>) {
        let reason = match kind {
            CacheEventKind::Hit => "fresh",
            CacheEventKind::StaleServed => "stale",
            _ => return,
        };
        let function = function_of(key.as_str());
        tracing::trace!(cache = self.engine.config.name, function, entry = number_of(key), reason, "hit");
    }

    #[cold]
    pub(super) fn trace_miss(self, key: KeyRef<'_>, is_forced: bool) {
        self.follow_log_level();
        tracing::trace!(
            cache = self.engine.config.name,
            function = function_of(key.as_str()),
            entry = number_of(key),
            reason = self.reason_for_log(key, is_forced).map_or("absent", MissReason::name),
            "miss"
        );
    }

    /// `None` if the key has no entry, and no observer knows why.
    fn reason_for_log(self, key: KeyRef<'_>, is_forced: bool) -> Option<MissReason> {
        if is_forced || self.engine.validity.is_off() {
            return Some(MissReason::Bypassed);
        }
        let Some(entry) = self.engine.memory.peek(key) else {
            return self.observer()?.why_absent(self.engine, key);
        };
        let now = self.engine.now();
        Some(if !self.engine.validity.is_valid(&entry) || entry.provisional_until() <= now {
            MissReason::Invalidated
        } else if !entry.is_fresh(|| now) {
            MissReason::Expired
        } else if self.engine.hidings.is_hidden(key, &entry) {
            MissReason::Hidden
        } else {
            MissReason::Bypassed
        })
    }

    #[cold]
    pub(super) fn trace_invalidation(self, scope: Scope, target: Key<'_>, by: Initiator<'_>) {
        let text = target.as_str();
        let reason = match scope {
            Scope::Tag if crate::key::tag::Reserved::is_internal(text) => return,
            Scope::Tag => "tag",
            Scope::Key => "key",
            Scope::Namespace => "namespace",
            Scope::Prefix => "prefix",
            Scope::Everything => "flush",
        };
        let (author, place) = match by {
            Initiator::At(place) => (None, Some(field::display(place))),
            Initiator::Person(name) | Initiator::Node(name) => (Some(name), None),
            Initiator::Bus => (Some("lost messages of the bus"), None),
            Initiator::Caller | Initiator::Refresh | Initiator::Sweep => (None, None),
        };
        tracing::trace!(
            cache = self.engine.config.name,
            function = if scope == Scope::Tag { None } else { function_of(text) },
            entry = (scope == Scope::Key).then(|| number_of(self.engine.key(target))),
            reason,
            at = place,
            by = author,
            "invalidation"
        );
    }
}

/// `None` for a key of the manual API, all of which may be secret.
fn function_of(key: &str) -> Option<String> {
    namespace_of_function(key).map(unescaped)
}

/// Enough of the hash to tell keys apart, and too little to compute the key.
fn number_of(key: KeyRef<'_>) -> u64 {
    key.hash() >> 40
}
