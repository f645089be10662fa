//! [`HeardWrites`]: the open writes of other processes, as a bus or a cluster has told them.

use std::time::Duration;

use foldhash::HashMap;

use super::format::OpenTarget;
use crate::base::platform::Instant;
use crate::base::time::clock::{Tick, nanos};

#[derive(Debug, Default)]
pub(super) struct HeardWrites(HashMap<u64, HeardWrite>);

#[derive(Debug, Default)]
pub(super) struct HeardWrite {
    pub(super) targets: Vec<OpenTarget>,
    /// By the clock of this cache.
    lease_end: Tick,
    /// When its targets were invalidated here. A renewal or a close may still be on its way.
    expired_at: Option<Instant>,
    /// Messages were lost since its last renewal, so its writer may be well.
    pub(super) may_be_closed: bool,
}

impl HeardWrites {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (u64, &[OpenTarget])> {
        self.0.iter().map(|(id, write)| (*id, &*write.targets))
    }

    /// Takes an open or a renewal.
    pub(super) fn open(&mut self, id: u64, target: OpenTarget, now: Tick, lease: Duration) {
        let write = self.0.entry(id).or_default();
        if !write.targets.contains(&target) {
            write.targets.push(target);
        }
        write.lease_end = now.plus(nanos(lease));
        write.expired_at = None;
        write.may_be_closed = false;
    }

    pub(super) fn close(&mut self, id: u64) {
        self.0.remove(&id);
    }

    pub(super) fn record_lost_messages(&mut self) {
        self.0.values_mut().for_each(|write| write.may_be_closed = true);
    }

    /// The targets of the writes whose lease has ended since the last call.
    pub(super) fn expire(&mut self, now: Tick) -> Vec<OpenTarget> {
        let mut targets = Vec::new();
        for write in self.0.values_mut().filter(|write| write.expired_at.is_none() && write.lease_end <= now)
        {
            write.expired_at = Some(Instant::now());
            targets.extend_from_slice(&write.targets);
        }
        targets
    }

    /// Removes the writes that had expired before the time up to which all messages were read.
    pub(super) fn take_silent(&mut self, read_until: Instant) -> Vec<(u64, HeardWrite)> {
        self.0.extract_if(|_, write| write.expired_at.is_some_and(|at| at <= read_until)).collect()
    }
}
