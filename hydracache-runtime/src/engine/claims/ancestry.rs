//! [`Ancestry`]: the loads and the write around a call.

use std::sync::Weak;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use super::Claim;
use crate::base::sync::{Arc, stack};
use crate::engine::WriteId;

/// What is around a call, as its frame tells.
pub(crate) struct Surroundings<'a> {
    /// The load whose loader makes the call.
    pub(crate) parent: Option<&'a Arc<Claim>>,
    /// The load that has started the task of the call. It counts only without a parent.
    pub(crate) spawner: Option<Weak<Claim>>,
    /// Whether that load depends on the value. An `independent` one does not, nor one around `untracked`.
    pub(crate) is_tracked: bool,
    /// The annotated write around the call.
    pub(crate) write: Option<WriteId>,
}

/// The loads around a load.
#[derive(Debug, Clone, Copy, Default)]
pub(in crate::engine) struct Depth {
    pub(in crate::engine) levels: u32,
    /// Those that had waited for something before they made their call.
    pub(in crate::engine) waiting_levels: u32,
    /// See [`stack::portions`].
    pub(in crate::engine) portions: u16,
}

/// The default is that of a call outside all loads and writes. All keys of a bulk call have the same.
#[derive(Default)]
pub(crate) struct Ancestry {
    /// The load whose loader has made the call, or has started its task.
    outer: Option<Weak<Claim>>,
    /// Whether the call is in the task of that load.
    is_in_its_task: bool,
    /// See [`Surroundings::is_tracked`].
    is_tracked: bool,
    depth: Depth,
    /// A load around this one, or this one, is known to need itself without end.
    is_in_cycle: AtomicBool,
    write: Option<WriteId>,
}

impl Ancestry {
    /// Completes the default.
    #[inline]
    pub(super) fn enter(&mut self, around: Surroundings<'_>) {
        self.write = around.write;
        self.is_tracked = around.is_tracked;
        let Some(parent) = around.parent else {
            self.outer = around.spawner;
            return;
        };
        // A load is polled a second time only if it has waited.
        let has_waited = parent.progress().is_some_and(|progress| progress.polls() > 1);
        let outer = parent.ancestry.depth;
        self.outer = Some(Arc::downgrade(parent));
        self.is_in_its_task = true;
        self.depth = Depth {
            levels: outer.levels.saturating_add(1),
            waiting_levels: outer.waiting_levels.saturating_add(has_waited.into()),
            portions: stack::portions(),
        };
        self.is_in_cycle = parent.ancestry.is_in_cycle().into();
    }

    pub(super) fn outer(&self) -> Option<Arc<Claim>> {
        self.outer.as_ref()?.upgrade()
    }

    #[inline]
    pub(super) fn is_in_its_task(&self) -> bool {
        self.is_in_its_task
    }

    pub(in crate::engine) fn is_tracked(&self) -> bool {
        self.is_tracked
    }

    pub(in crate::engine) fn depth(&self) -> Depth {
        self.depth
    }

    #[inline]
    pub(in crate::engine) fn is_in_cycle(&self) -> bool {
        self.is_in_cycle.load(Relaxed)
    }

    pub(in crate::engine) fn record_cycle(&self) {
        self.is_in_cycle.store(true, Relaxed);
    }

    #[inline]
    pub(in crate::engine) fn write(&self) -> Option<WriteId> {
        self.write
    }

    #[inline]
    pub(crate) fn is_in_write(&self) -> bool {
        self.write.is_some()
    }

    /// Whether the two are inside different writes.
    pub(crate) fn is_in_other_write(&self, other: &Self) -> bool {
        self.is_in_write() && other.is_in_write() && self.write != other.write
    }
}
