//! Whether a new primary may hold values that this process has invalidated on the former one.
//!
//! Values from before a failover are never used, see `commands::mixed`. But for a while both servers may
//! accept writes. A process on the new one can then store a value, and its invalidation can land on the
//! former one. Only the writer can notice that. It flushes on the new primary, unless it can prove that its
//! last change came before that server's values.
//!
//! There are two kinds of proof, and neither costs a write a command. An offset comes from the `INFO` that
//! checks the connection anyway, so it lacks the newest changes. Those have left their markers, which the new
//! primary still has unless somebody has changed them again.
//!
//! | the process, when it reconnects | flushes |
//! |---|---|
//! | has never invalidated, or finds the same server | no |
//! | finds a server that has its last invalidation, as after a `FAILOVER` command or a restart that lost nothing | no |
//! | finds a server that started more than 3 s after that invalidation, as after a restart | no |
//! | was referred to another node because Redis Cluster has moved the slot | no, unless the former node has become a replica and the markers have changed since |
//! | finds a promoted replica, or a quickly restarted server, that lacks the invalidation | once |
//! | wrote in the last quarter of a `near_lease` before the failover, froze right after a write, or has missed two failovers or a slot's move | once if its markers have changed or gone since, because it cannot tell then |
//! | last wrote to a full server, just before the failover | once, unless the new primary has a later write or ping of the former one |
//! | finds an unrelated server | once |
//!
//! A `put` counts as an invalidation.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use hydracache_runtime::Marker;

use crate::redis_server::Identity;

/// How many markers of a write are remembered. One may be an epoch or a popular tag, which others soon
/// change.
const KEPT_MARKERS: usize = 16;

/// The last change of markers that a server has confirmed to this process.
#[derive(Debug, Clone, Copy)]
pub(super) struct Change {
    /// No confirmed change has begun later. Concurrent ones can be confirmed in any order.
    began_at: Instant,
    confirmed_at: Instant,
    /// A replica that has reached this offset has the change. `None` until the server was asked.
    offset: Option<u64>,
}

impl Change {
    pub(super) fn confirmed_now(began_at: Instant) -> Self {
        Self { began_at, confirmed_at: Instant::now(), offset: None }
    }

    /// The change as a connection to a server with only later values must remember it. The server after that
    /// one may have older values again, but each of its replicas comes late enough.
    pub(super) fn settled(self) -> Self {
        Self { offset: Some(0), ..self }
    }
}

/// Markers that this process has set. They are random, so another server can have one only as a copy.
#[derive(Debug, Clone)]
pub(super) struct Written {
    sent_at: Instant,
    pub(super) names: Vec<String>,
    pub(super) markers: Vec<Marker>,
}

impl Written {
    pub(super) fn new<'a>(sent_at: Instant, all: impl Iterator<Item = (&'a String, Marker)>) -> Self {
        let (names, markers) = all.take(KEPT_MARKERS).map(|(name, marker)| (name.clone(), marker)).unzip();
        Self { sent_at, names, markers }
    }
}

/// Follows the changes of one connection.
#[derive(Debug, Default)]
pub(super) struct LastChange(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    change: Option<Change>,
    written: Option<Written>,
    /// See [`LastChange::record_empty_delete`].
    empty_delete_at: Option<Instant>,
    is_closed: bool,
}

impl LastChange {
    pub(super) fn set(&self, change: Change) {
        self.state().change = Some(change);
    }

    /// Records a change that the server has confirmed. Returns `false` if the connection was given up
    /// meanwhile. The next one does not know of the change then, so it must be repeated there.
    pub(super) fn record(&self, began_at: Instant) -> bool {
        let mut state = self.state();
        let began_at = state.change.map_or(began_at, |other| other.began_at.max(began_at));
        state.change = Some(Change::confirmed_now(began_at));
        !state.is_closed
    }

    /// Records when the server has confirmed a `DEL` of markers that did not exist. The server does not
    /// replicate that, so a replica can reach the offset after it without having followed until then. For
    /// such a change, only the next byte proves that.
    pub(super) fn record_empty_delete(&self, at: Instant) {
        let mut state = self.state();
        state.empty_delete_at = state.empty_delete_at.max(Some(at));
    }

    pub(super) fn empty_delete_at(&self) -> Option<Instant> {
        self.state().empty_delete_at
    }

    pub(super) fn remember(&self, written: Written) {
        let mut state = self.state();
        let is_latest = state.written.as_ref().is_none_or(|other| other.sent_at <= written.sent_at);
        if is_latest && !written.names.is_empty() {
            state.written = Some(written);
        }
    }

    /// Markers that were sent after each confirmed change had begun. A new primary that has one of them has
    /// become a primary even later.
    pub(super) fn proof(&self) -> Option<Written> {
        let state = self.state();
        let (change, written) = (state.change?, state.written.as_ref()?);
        if change.began_at <= written.sent_at { Some(written.clone()) } else { None }
    }

    /// Takes an offset of the server. It covers only a change from before the question.
    pub(super) fn learn_offset(&self, asked_at: Instant, offset: Option<u64>) {
        let mut state = self.state();
        let empty_delete_at = state.empty_delete_at;
        if let Some(change) = &mut state.change
            && change.offset.is_none()
            && change.confirmed_at < asked_at
        {
            let may_be_unreplicated = empty_delete_at.is_some_and(|at| change.began_at <= at);
            change.offset = offset.map(|offset| offset.saturating_add(may_be_unreplicated.into()));
        }
    }

    /// To be called when the connection is given up.
    pub(super) fn close(&self) -> Option<Change> {
        let mut state = self.state();
        state.is_closed = true;
        state.change
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// What a connection with changes leaves to the next one.
#[derive(Debug)]
pub(super) struct Former {
    pub(super) server: Identity,
    pub(super) change: Change,
    pub(super) proof: Option<Written>,
    /// The next connection may lead to the same server, and learn the offset of the change only then.
    pub(super) empty_delete_at: Option<Instant>,
    /// The server has moved the slot to another node of the cluster, and is still a primary.
    pub(super) has_handed_over: bool,
}

impl Former {
    /// The change as the next connection must remember it. `None` if `INFO` does not rule out older values.
    pub(super) fn change_on(&self, next: &Identity) -> Option<Change> {
        if next.data == self.server.data {
            return Some(self.change);
        }
        if self.precedes(next) { Some(self.change.settled()) } else { None }
    }

    /// Whether all valid values of a server with other data were loaded after the change, or have met it.
    fn precedes(&self, next: &Identity) -> bool {
        if next.is_same_process(&self.server) || next.has_started_after(self.change.confirmed_at) {
            return true;
        }
        match next.first_offset_missed_of(&self.server) {
            Some(missed) => self.change.offset.is_some_and(|offset| offset < missed),
            // After two failovers, or on an unrelated server, nothing tells when it has become a primary.
            None => self.has_handed_over,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn only_the_first_offset_from_after_a_change_counts() {
        let (last, before) = (LastChange::default(), Instant::now());
        assert!(last.record(before));
        let after = Instant::now() + Duration::from_millis(1);
        for (asked_at, offset) in [(before, 10), (after, 20), (after, 30)] {
            last.learn_offset(asked_at, Some(offset));
        }
        assert_eq!(last.close().unwrap().offset, Some(20));
    }

    #[test]
    fn an_empty_delete_needs_one_more_byte_until_a_later_change() {
        let (last, now) = (LastChange::default(), Instant::now());
        last.record_empty_delete(now);
        for (began_at, needed) in [(now, 11), (now + Duration::from_nanos(1), 10)] {
            assert!(last.record(began_at));
            last.learn_offset(Instant::now() + Duration::from_millis(1), Some(10));
            assert_eq!(last.state().change.unwrap().offset, Some(needed));
        }
    }

    #[test]
    fn a_change_that_is_confirmed_after_the_end_of_its_connection_does_not_count() {
        let last = LastChange::default();
        assert!(last.close().is_none());
        assert!(!last.record(Instant::now()));
    }

    #[test]
    fn markers_from_before_any_confirmed_change_prove_nothing() {
        let (last, first) = (LastChange::default(), Instant::now());
        last.remember(Written::new(first, [(&"name".to_owned(), Marker::random())].into_iter()));
        assert!(last.record(first));
        assert!(last.proof().is_some());
        for began_at in [first + Duration::from_millis(1), first] {
            assert!(last.record(began_at));
            assert!(last.proof().is_none());
        }
    }
}
