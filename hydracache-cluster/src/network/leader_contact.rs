//! Whether the writes of this node wait for their confirmation after an attempt has failed.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use hydracache_runtime::Error as CacheError;
use hydracache_runtime::bus_support::BusConnection;

use super::clock;
use crate::core::{CONFIRM_WITHIN, LEASE_OVER};

/// How long a sign of a leader counts. After an outage, a client hears of none for up to [`LEASE_OVER`].
const REMEMBERED: Duration = LEASE_OVER.saturating_add(Duration::from_secs(1));

/// When this node last heard of a leader that can confirm its writes.
#[derive(Debug, Default)]
pub(super) struct LeaderContact(Mutex<Option<Duration>>);

impl LeaderContact {
    pub(super) fn set(&self, heard_at: Option<Duration>) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = heard_at;
    }
}

impl BusConnection for LeaderContact {
    fn can_confirm(&self) -> bool {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).is_some_and(|at| clock::now() < at + REMEMBERED)
    }

    fn timeout(&self) -> Duration {
        CONFIRM_WITHIN
    }

    fn timed_out(&self) -> CacheError {
        CacheError::Backend(if self.can_confirm() {
            format!(
                "the cluster has not confirmed it within {CONFIRM_WITHIN:?}; its leader is new, or a node is slow"
            )
        } else {
            "this node reaches no leader of its cluster; its `/health` says why".to_owned()
        })
    }
}
