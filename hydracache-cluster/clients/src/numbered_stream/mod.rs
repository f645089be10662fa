//! What the buses over a stream of numbered messages have in common.
//!
//! A gap in the numbers shows that messages were lost. The subscription then reports the loss, and continues
//! at the end of the stream. The cache flushes once.
//!
//! | file | job |
//! |---|---|
//! | `reader.rs` | passes messages on, and reports losses |
//! | `subscription.rs` | runs the reader, and records what the cache has applied |
//! | `stamp.rs` | tells how old the earlier messages of a publisher are |

mod reader;
mod stamp;
mod subscription;

use std::convert::Infallible;
use std::future::Future;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

#[cfg(feature = "redis")]
pub(crate) use reader::Applied;
pub(crate) use reader::{Entry, Reader};
pub(crate) use stamp::{Stamp, Stamps};
#[cfg(feature = "redis")]
pub(crate) use subscription::Subscription;
pub(crate) use subscription::subscribe;

/// How many of the last messages a reader passes on after a loss. They give the cache the positions of their
/// publishers, so that it does not flush again for each of them.
pub(crate) const TAIL: u16 = 500;

/// A place in a stream.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Place {
    /// Identifies the stream. Another one can have the same name, for example after a failover that has lost
    /// messages. `None` if no stream was seen yet.
    pub(crate) stream: Option<u128>,
    /// The number of the last message before this place.
    pub(crate) number: u64,
    /// The hash of that message. A stream of Redis that was deleted and has begun again has the same identity
    /// and may have the same numbers, so only the hash tells the two apart. `None` before the first message,
    /// and with NATS.
    pub(crate) hash: Option<u64>,
}

/// The last message that this process has seen. New subscriptions begin after it.
#[derive(Debug, Default)]
pub(crate) struct Seen(Mutex<Place>);

impl Seen {
    pub(crate) fn record(&self, place: Place) {
        let mut seen = self.lock();
        if seen.stream != place.stream || seen.number < place.number {
            *seen = place;
        }
    }

    /// Moves to the end of the stream after a loss, even if its number is lower. From the old place, each new
    /// subscription would report the same loss again.
    fn reset(&self, end: Place) {
        *self.lock() = end;
    }

    pub(crate) fn place(&self) -> Place {
        *self.lock()
    }

    fn lock(&self) -> MutexGuard<'_, Place> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A stream on a server.
pub(crate) trait Source: Send + Sync + 'static {
    fn seen(&self) -> &Seen;

    fn max_lag(&self) -> Duration;

    /// Reads the stream until there is a problem. Then it is called again.
    fn read(&self, reader: &mut Reader) -> impl Future<Output = Result<Infallible, String>> + Send;
}
