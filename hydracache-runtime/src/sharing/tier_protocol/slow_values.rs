//! Values that take longer to fetch than the timeout of the tier, because they are large.
//!
//! A value is read together with its markers, so its timeout leaves the loaded copy without a lease. That
//! copy ends after a moment, and the next read would time out again. So such a value is loaded under its
//! markers alone. This process then keeps it as long as any other copy, but does not share it.
//!
//! One timeout proves nothing, because the server may have paused. The second one counts only if the server
//! has answered just before.
//!
//! So a process loads such a value at least three times, or 5 to 7 times if a fetch takes seconds.

use std::time::Duration;

use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_64;

use super::client::TierClient;
use crate::base::sync::{Arc, PlainMutex};
use crate::sharing::tier_storage::TierRead;

/// How many values are remembered: as many as a cache of the default size has entries.
const REMEMBERED: usize = 10_000;

/// What the last attempts to fetch a value have shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fetch {
    HasTimedOut,
    IsTooSlow,
}

/// Fetches values, and remembers the slow ones.
pub(super) struct SlowValues {
    client: Arc<TierClient>,
    /// The values whose last fetch has timed out, by the hash of their name.
    timed_out: PlainMutex<foldhash::HashMap<u64, Fetch>>,
}

impl SlowValues {
    pub(super) fn new(client: Arc<TierClient>) -> Self {
        Self { client, timed_out: PlainMutex::default() }
    }

    pub(super) fn is_too_slow(&self, name: &str) -> bool {
        self.get(name) == Some(Fetch::IsTooSlow)
    }

    /// The next load of the key tries the tier again, because the record may have been replaced or
    /// the network may be faster by then.
    pub(super) fn forget(&self, name: &str) {
        self.timed_out.lock().remove(&xxh3_64(name.as_bytes()));
    }

    fn get(&self, name: &str) -> Option<Fetch> {
        let all = self.timed_out.lock();
        if all.is_empty() { None } else { all.get(&xxh3_64(name.as_bytes())).copied() }
    }

    fn set(&self, name: &str, fetch: Fetch) {
        let mut all = self.timed_out.lock();
        // Keys that nobody asks for again would stay for ever.
        if all.len() >= REMEMBERED {
            all.clear();
        }
        all.insert(xxh3_64(name.as_bytes()), fetch);
    }

    /// The value under a name that no load of this process replaces. One that is too slow counts as absent.
    pub(super) async fn fetch_unless_slow(
        &self,
        name: &str,
        markers: &[String],
    ) -> Option<(Bytes, Duration)> {
        if self.is_too_slow(name) {
            self.forget(name);
            return None;
        }
        self.fetch(name, markers).await?.value
    }

    /// Reads a value with its markers, and remembers a timeout. `None` after any failure.
    pub(super) async fn fetch(&self, name: &str, markers: &[String]) -> Option<TierRead> {
        let has_timed_out = self.get(name).is_some();
        if has_timed_out {
            self.client.read(None, markers).await.ok()?;
        }
        let begin = self.client.now();
        let read = self.client.read(Some(name), markers).await.ok();
        let is_timeout = read.is_none() && self.client.now().since(begin) >= self.client.config.timeout;
        if is_timeout {
            self.set(name, if has_timed_out { Fetch::IsTooSlow } else { Fetch::HasTimedOut });
        } else if read.is_some() && has_timed_out {
            self.forget(name);
        }
        read
    }
}
