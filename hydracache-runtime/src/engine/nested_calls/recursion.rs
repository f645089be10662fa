//! Whether a load is a part of a recursion, and which values that recursion has kept for it.

use std::sync::atomic::Ordering::Relaxed;

use crate::base::sync::Arc;
use crate::base::time::clock::Tick;
use crate::dependency::name_prefix;
use crate::engine::Claim;
use crate::engine::claims::recursion::{KeptState, Recursions};
use crate::engine::context::frame::keep_private;
use crate::entry::Entry;
use crate::key::version_of;

/// One load as a level of the recursion around it. Outside a recursion, its methods do nothing.
#[derive(Clone, Copy)]
pub(crate) struct Recursion<'a> {
    pub(in crate::engine) claim: &'a Claim,
}

impl<'a> Recursion<'a> {
    /// The recursions of this load. The first call creates them, inside `outer`. Later calls ignore `outer`.
    pub(super) fn join(self, outer: Option<&Recursions>) -> &'a Recursions {
        self.claim.loader.recursions_or(|| {
            Recursions::new(outer, self.claim.engine.id(), name_prefix(self.claim.key.as_str()))
        })
    }

    /// `None` unless enough loads of its function are around this one to count as a recursion.
    #[inline]
    pub(super) fn if_deep(self) -> Option<&'a Recursions> {
        let recursions = self.claim.loader.recursions()?;
        // Only an annotated function has a version in its keys. Inside a write, whose loads may store
        // nothing, a single repetition of such a function counts.
        let is_sure = self.claim.ancestry.is_in_write() && version_of(self.claim.key.as_str()).is_some();
        if recursions.is_deep(is_sure) { Some(recursions) } else { None }
    }

    pub(crate) fn is_deep(self) -> bool {
        self.if_deep().is_some()
    }

    /// Whether `load` belongs to the recursion around this call. Then its outcome is recent enough for that
    /// recursion, whatever was invalidated since.
    pub(crate) fn includes(self, load: &Claim) -> bool {
        match (self.if_deep(), load.loader.recursions()) {
            (Some(own), Some(other)) => own.is_same(other),
            _ => false,
        }
    }

    #[inline]
    pub(crate) fn has_kept_value(self) -> bool {
        self.if_deep().is_some_and(|recursion| recursion.kept(&self.claim.key).is_some())
            || self.claim.hidden_call().hidden_state().is_some()
    }

    /// A value that the recursion around the call has loaded, but that no look-up finds.
    #[inline]
    pub(crate) fn take_kept_value(self) -> Option<Arc<Entry>> {
        self.take_kept_state().or_else(|| self.claim.hidden_call().take_hidden_state())
    }

    /// A state that was not stored, or has expired.
    #[inline]
    fn take_kept_state(self) -> Option<Arc<Entry>> {
        let recursion = self.if_deep()?;
        let KeptState { entry, expired } = recursion.kept(&self.claim.key)?;
        match expired {
            // The value is recent enough only for this recursion, and so is whatever is made of it.
            None => keep_private(),
            Some(expired) if self.may_reuse_expired(recursion, &entry, expired.arrived) => {}
            Some(_) => return None,
        }
        recursion.outermost_states().reuse.record_hit();
        Some(entry)
    }

    fn may_reuse_expired(self, recursion: &Recursions, entry: &Arc<Entry>, arrived: Tick) -> bool {
        // This is long enough to rule out exponential time. Without any limit, a poll would never end.
        let until = arrived.plus(recursion.outermost_states().longest_load.load(Relaxed));
        // An entry that is still stored has missed no invalidation.
        let stored = self.claim.engine.peek_valid(self.claim.key.as_ref());
        self.claim.engine.now() <= until
            && stored.is_some_and(|stored| Arc::ptr_eq(&stored, entry))
            && !self.has_later_reader_with_own_ttl(entry)
    }

    /// Whether a load around this call began after that of `entry`, and may not inherit its expiry. The
    /// value of such a load would count as newer than its data.
    fn has_later_reader_with_own_ttl(self, entry: &Entry) -> bool {
        std::iter::successors(self.claim.parent(), |load| load.parent())
            .take_while(|load| load.id() > entry.reading)
            .any(|load| !load.options.settings.surely_inherits())
    }
}
