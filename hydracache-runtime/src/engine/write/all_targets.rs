//! Invalidates all targets of a write as one: here, and in one message to the other processes.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::ptr;

use smallvec::SmallVec;

use super::WriteKind;
use crate::base::error::CacheResult;
use crate::engine::{AtomicInvalidation, Engine, Initiator};
use crate::invalidation::CacheInvalidation;
use crate::invalidation::receipt::WriteReceipt;

/// A target of a write: its cache, what is invalidated there, and by whom.
pub(crate) type InCache<'a> = (&'a Engine, &'a CacheInvalidation, Initiator<'a>);

/// Applies the invalidations in their order, and then publishes one message for each cache. The receipt has
/// the first error.
///
/// If a store of the user panics, the panic continues after all targets are applied and published.
pub(crate) fn invalidate_all(targets: &[InCache<'_>]) -> WriteReceipt {
    write_all(WriteKind::SourceChanged, targets, &mut |_, (engine, what, by)| {
        engine.invalidate_locally(what, by)
    })
}

/// The same for invalidations from an outbox, of which only a second tier is told.
pub(crate) fn apply_all_received(targets: &[InCache<'_>]) -> WriteReceipt {
    write_all(WriteKind::Received, targets, &mut |_, (engine, what, by)| engine.invalidate_locally(what, by))
}

/// `change_memory` gets each target with its position.
pub(super) fn write_all(
    kind: WriteKind,
    targets: &[InCache<'_>],
    change_memory: &mut dyn FnMut(usize, InCache<'_>) -> CacheResult<()>,
) -> WriteReceipt {
    let targets = targets.iter().enumerate().filter(|(_, (engine, what, _))| !engine.is_needless(what));
    let _atomic =
        AtomicInvalidation::new(targets.clone().map(|(_, (engine, what, _))| (&engine.invalidating, *what)));
    let mut messages = SmallVec::<[(&Engine, _, Vec<CacheInvalidation>); 1]>::new();
    let (mut local, mut panicked) = (Ok(()), None);
    for (position, &(engine, what, by)) in targets {
        let at = messages.iter().position(|(known, ..)| ptr::eq(*known, engine)).unwrap_or_else(|| {
            messages.push((engine, engine.pause_tier_reads(), Vec::new()));
            messages.len() - 1
        });
        let applied = catch_unwind(AssertUnwindSafe(|| change_memory(position, (engine, what, by))))
            .unwrap_or_else(|panic| {
                panicked = Some(panic);
                Ok(())
            });
        if applied.is_ok() && engine.must_publish(kind) {
            messages[at].2.extend_from_slice(what.each());
        }
        local = local.and(applied);
    }
    let mut receipt = WriteReceipt::new(local);
    for (engine, _pause, all) in messages.into_iter().filter(|(.., all)| !all.is_empty()) {
        receipt = receipt
            .and(WriteReceipt::with_ticket(Ok(()), engine.publish_change(CacheInvalidation::Batch(all))));
    }
    panicked.map_or(receipt, |panic| resume_unwind(panic))
}

impl Engine {
    /// [`invalidate_all`] in one cache.
    pub(crate) fn invalidate_all(&self, all: &[CacheInvalidation], by: Initiator<'_>) -> WriteReceipt {
        invalidate_all(&all.iter().map(|what| (self, what, by)).collect::<SmallVec<[_; 4]>>())
    }
}
