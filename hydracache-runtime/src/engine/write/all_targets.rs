//! Invalidates all targets of a write as one: here, and in one message to the other processes.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use smallvec::SmallVec;

use super::Writer;
use super::{Announcement, TierReadPause, WriteKind};
use crate::base::error::CacheResult;
use crate::base::positions::Positions;
use crate::engine::{AtomicInvalidation, Engine, Initiator};
use crate::invalidation::CacheInvalidation;
use crate::invalidation::receipt::WriteReceipt;

/// A target of a write: its cache, what is invalidated there, and by whom.
pub(crate) type InCache<'a> = (&'a Engine, &'a CacheInvalidation, Initiator<'a>);

/// Applies the invalidations in their order, and then publishes one message for each cache. The receipt has
/// the first error. That message also closes the `announcement` of the write.
///
/// If a store of the user panics, the panic continues after all targets are applied and published.
pub(crate) fn invalidate_all(targets: &[InCache<'_>], announcement: Announcement) -> WriteReceipt {
    write_all(WriteKind::SourceChanged, targets, announcement, &mut |_, (engine, what, by)| {
        engine.writer().invalidate_locally(what, by)
    })
}

/// As [`invalidate_all`], for invalidations from an outbox, of which only a second tier is told.
pub(crate) fn apply_all_received(targets: &[InCache<'_>]) -> WriteReceipt {
    write_all(WriteKind::Received, targets, Announcement::default(), &mut |_, (engine, what, by)| {
        engine.writer().invalidate_locally(what, by)
    })
}

/// What a write is going to publish for one cache.
struct Message<'a> {
    engine: &'a Engine,
    /// Held from the first change of this cache until the message is queued.
    _pause: TierReadPause<'a>,
    outdated: Vec<CacheInvalidation>,
}

/// Takes the steps of `Writer::write` for several targets: changes the memory for all of them, and only
/// then publishes. `change_memory` gets each target with its position in `targets`.
pub(super) fn write_all(
    kind: WriteKind,
    targets: &[InCache<'_>],
    mut announcement: Announcement,
    change_memory: &mut dyn FnMut(usize, InCache<'_>) -> CacheResult<()>,
) -> WriteReceipt {
    let is_needed = |(_, (engine, what, _)): &(_, &InCache<'_>)| !engine.writer().is_needless(what);
    let targets: SmallVec<_, 4> = targets.iter().enumerate().filter(is_needed).collect();
    // A load that begins between two targets could read an entry that has not had its turn. While this guard
    // lives, such a load stores nothing.
    let _atomic =
        AtomicInvalidation::new(targets.iter().map(|(_, (engine, what, _))| (&engine.invalidating, *what)));
    let mut messages = SmallVec::<Message<'_>, 1>::new();
    let mut positions = Positions::new(targets.len());
    let mut local = Ok(());
    let mut panicked = None;
    for (position, &(engine, what, by)) in targets {
        let (at, is_new) = positions.of(engine);
        if is_new {
            messages.push(Message {
                engine,
                _pause: engine.writer().pause_tier_reads(),
                outdated: Vec::new(),
            });
        }
        let applied = match catch_unwind(AssertUnwindSafe(|| change_memory(position, (engine, what, by)))) {
            Ok(applied) => applied,
            // The source has changed all the same, so the other targets and processes must still hear of it.
            Err(panic) => {
                panicked = Some(panic);
                Ok(())
            }
        };
        if applied.is_ok() && engine.writer().must_publish(kind) {
            messages[at].outdated.extend_from_slice(what.each());
        }
        local = local.and(applied);
    }
    let mut receipt = WriteReceipt::new(local);
    for mut message in messages {
        if !message.outdated.is_empty() {
            announcement.close_in(message.engine, &mut message.outdated);
            let ticket = message.engine.writer().publish_change(CacheInvalidation::Batch(message.outdated));
            receipt = receipt.and(WriteReceipt::with_ticket(Ok(()), ticket));
        }
    }
    if let Some(panic) = panicked {
        resume_unwind(panic);
    }
    receipt
}

impl Writer<'_> {
    /// [`invalidate_all`] in one cache.
    pub(crate) fn invalidate_all(self, all: &[CacheInvalidation], by: Initiator<'_>) -> WriteReceipt {
        invalidate_all(
            &all.iter().map(|what| (self.engine, what, by)).collect::<SmallVec<_, 4>>(),
            Announcement::default(),
        )
    }
}
