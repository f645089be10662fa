//! A stamp tells how old the earlier messages of a publisher are.
//!
//! A reader that has never received these messages sees a gap. They may have been trimmed before its cache
//! was built, which is harmless. Or they went to a former primary a moment ago, which needs a flush. Only the
//! publisher can tell the two apart.
//!
//! Stamps contain durations, so the clocks of the processes need not agree. They travel outside the frame,
//! because the frame is a stored format.

use std::collections::HashMap;
use std::fmt;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use hydracache_runtime::{CacheInvalidation, CacheInvalidationMessage};
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// How many publishers of one bus are remembered. A forgotten one sends one message without a stamp.
const MAX_PUBLISHERS: usize = 1_024;

/// What a publisher says about its earlier messages. Each age is a lower bound, at the time of sending.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Stamp {
    /// The number in the stream of its previous message.
    pub(crate) previous: u64,
    /// The time since the server has accepted that message.
    pub(crate) previous_age: Duration,
    /// The time since its last invalidation before this message.
    pub(crate) invalidation_age: Duration,
}

impl Stamp {
    /// Reads the text of a stamp. Ignores further words, which a later release may add.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let mut numbers = text.split(' ').map(|word| word.parse().ok());
        Some(Self {
            previous: numbers.next()??,
            previous_age: Duration::from_micros(numbers.next()??),
            invalidation_age: Duration::from_micros(numbers.next()??),
        })
    }
}

impl fmt::Display for Stamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {}", self.previous, self.previous_age.as_micros(), self.invalidation_age.as_micros())
    }
}

/// The last accepted message of each cache that publishes on one bus.
#[derive(Debug, Default)]
pub(crate) struct Stamps(Mutex<HashMap<u64, Accepted>>);

#[derive(Debug, Clone, Copy)]
struct Accepted {
    /// In the stream.
    number: u64,
    at: Instant,
    /// Of the publisher's last invalidation.
    sequence: u64,
    invalidated_at: Instant,
}

impl Stamps {
    /// The stamp for a message that is about to be sent. `None` unless it follows the last accepted one of
    /// its publisher.
    pub(crate) fn next(&self, message: &CacheInvalidationMessage) -> Option<Stamp> {
        let last = *self.lock().get(&publisher(message))?;
        let is_position = *message.invalidation() == CacheInvalidation::Position;
        let expected = if is_position { last.sequence } else { last.sequence.checked_add(1)? };
        if message.sequence() != expected {
            return None;
        }
        Some(Stamp {
            previous: last.number,
            previous_age: age(last.at),
            invalidation_age: age(last.invalidated_at),
        })
    }

    /// Records that the server has accepted a message under this number.
    pub(crate) fn accepted(&self, message: &CacheInvalidationMessage, number: u64) {
        let now = Instant::now();
        let publisher = publisher(message);
        let sequence = message.sequence();
        let is_position = *message.invalidation() == CacheInvalidation::Position;
        let mut all = self.lock();
        let invalidated_at = match all.get(&publisher) {
            Some(last) if is_position && last.sequence == sequence => last.invalidated_at,
            _ => now,
        };
        if all.len() >= MAX_PUBLISHERS {
            all.clear();
        }
        all.insert(publisher, Accepted { number, at: now, sequence, invalidated_at });
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<u64, Accepted>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn publisher(message: &CacheInvalidationMessage) -> u64 {
    xxh3_64_with_seed(message.publisher().as_bytes(), message.generation())
}

/// A thousandth less than was measured, because the clock of a reader may run slower.
fn age(moment: Instant) -> Duration {
    moment.elapsed() / 1_000 * 999
}

#[cfg(test)]
mod tests {
    use super::*;

    fn position(sequence: u64) -> CacheInvalidationMessage {
        CacheInvalidationMessage::new("a", 7, sequence, CacheInvalidation::Position)
    }

    fn flush(sequence: u64) -> CacheInvalidationMessage {
        CacheInvalidationMessage::new("a", 7, sequence, CacheInvalidation::Flush)
    }

    #[test]
    fn only_the_successor_of_an_accepted_message_gets_a_stamp() {
        let stamps = Stamps::default();
        assert_eq!(stamps.next(&flush(1)), None);
        stamps.accepted(&flush(1), 40);
        let previous = |message| stamps.next(&message).map(|stamp| stamp.previous);
        assert_eq!([position(1), flush(2)].map(previous), [Some(40); 2]);
        assert_eq!([position(2), flush(1), flush(3)].map(previous), [None; 3]);
        assert_eq!(previous(CacheInvalidationMessage::new("a", 8, 2, CacheInvalidation::Flush)), None);
    }

    #[test]
    fn the_text_of_a_stamp_stays_readable() {
        let stamp = Stamp {
            previous: 40,
            previous_age: Duration::from_micros(5),
            invalidation_age: Duration::from_secs(2),
        };
        assert_eq!(stamp.to_string(), "40 5 2000000");
        assert_eq!(["40 5 2000000", "40 5 2000000 more"].map(Stamp::parse), [Some(stamp); 2]);
        assert_eq!(["", "40 5", "40 -5 1", "a b c"].map(Stamp::parse), [None; 4]);
    }
}
