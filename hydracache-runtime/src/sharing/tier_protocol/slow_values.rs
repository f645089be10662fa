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

use super::SecondTier;
use crate::base::sync::PlainMutex;
use crate::base::time::clock::Tick;
use crate::sharing::tier_storage::TierRead;

/// How many values are remembered: as many as a cache of the default size has entries.
const REMEMBERED: usize = 10_000;

/// What the last attempts to fetch a value have shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fetch {
    HasTimedOut,
    IsTooSlow,
}

/// The values whose last fetch has timed out, by the hash of their name.
#[derive(Default)]
pub(super) struct SlowValues(PlainMutex<foldhash::HashMap<u64, Fetch>>);

impl SlowValues {
    pub(super) fn is_too_slow(&self, name: &str) -> bool {
        self.get(name) == Some(Fetch::IsTooSlow)
    }

    /// The next load of the key tries the tier again, because the record may have been replaced or
    /// the network may be faster by then.
    pub(super) fn forget(&self, name: &str) {
        self.0.lock().remove(&xxh3_64(name.as_bytes()));
    }

    fn get(&self, name: &str) -> Option<Fetch> {
        let all = self.0.lock();
        if all.is_empty() { None } else { all.get(&xxh3_64(name.as_bytes())).copied() }
    }

    fn set(&self, name: &str, fetch: Fetch) {
        let mut all = self.0.lock();
        // Keys that nobody asks for again would stay for ever.
        if all.len() >= REMEMBERED {
            all.clear();
        }
        all.insert(xxh3_64(name.as_bytes()), fetch);
    }
}

impl SecondTier {
    /// The value under a name that no load of this process replaces. One that is too slow counts as absent.
    pub(super) async fn fetch_unless_slow(
        &self,
        name: &str,
        markers: &[String],
    ) -> Option<(Bytes, Duration)> {
        if self.slow_values.is_too_slow(name) {
            self.slow_values.forget(name);
            return None;
        }
        self.fetch(name, markers).await?.value
    }

    /// Reads a value with its markers, and remembers a timeout. `None` after any failure.
    pub(super) async fn fetch(&self, name: &str, markers: &[String]) -> Option<TierRead> {
        let has_timed_out = self.slow_values.get(name).is_some();
        if has_timed_out {
            self.read(None, markers).await.ok()?;
        }
        let begin = Tick::of(&self.clock);
        let read = self.read(Some(name), markers).await.ok();
        let is_timeout = read.is_none() && Tick::of(&self.clock).since(begin) >= self.config.timeout;
        if is_timeout {
            self.slow_values.set(name, if has_timed_out { Fetch::IsTooSlow } else { Fetch::HasTimedOut });
        } else if read.is_some() && has_timed_out {
            self.slow_values.forget(name);
        }
        read
    }
}
