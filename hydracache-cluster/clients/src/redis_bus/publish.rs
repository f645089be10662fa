//! Appends messages to the stream.

use std::convert::Infallible;
use std::hash::{BuildHasher, RandomState};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use hydracache_runtime::{
    CacheInvalidation, CacheInvalidationFrame, CacheInvalidationMessage, CacheResult, Error,
};
use redis::{Cmd, Value};

use super::Shared;
use super::entries::{Answer, field, parsed, place_after};
use crate::numbered_stream::Place;
use crate::redis_server::{Link, is_refused};
use crate::time_limit::within;

/// How long publishing a message may take. A new connection has its own limits.
const PUBLISH_TIMEOUT: Duration = Duration::from_secs(4);

/// How many numbers are left out at least after the server has lost the stream. The gap shows the loss to all
/// subscribers.
const GAP: u64 = 1_000;

/// `XADD` on a full server, which lets a script go on once it has written. The capacity still bounds the
/// stream.
const ADD_WHEN_FULL: &str = "\
redis.call('XTRIM', KEYS[1], 'MAXLEN', ARGV[2])
return redis.call('XADD', KEYS[1], unpack(ARGV))";

/// The field and the value of an entry.
#[derive(Clone, Copy)]
struct NewEntry<'a> {
    field: &'a str,
    frame: &'a [u8],
}

impl Shared {
    /// `frame` is the encoded message.
    pub(super) async fn publish(&self, message: &CacheInvalidationMessage, frame: &[u8]) -> CacheResult<()> {
        let mut connection = self.connection.lock().await;
        let field = field(self.stamps.next(message));
        match self.add(&mut connection, NewEntry { field: &field, frame }).await {
            Ok(place) => {
                self.stamps.accepted(message, place.number);
                self.seen.record(place);
                Ok(())
            }
            Err(problem) => {
                *connection = None;
                Err(Error::Backend(format!("the invalidation was not published on Redis: {problem}")))
            }
        }
    }

    /// Appends a message that invalidates nothing: the position of a cache that has just started.
    pub(super) async fn add_placeholder(&self, link: &Link) -> Result<Place, String> {
        let generation = RandomState::new().hash_one(0);
        let name = format!("reader-{generation:016x}");
        let message = CacheInvalidationMessage::new(name, generation, 0, CacheInvalidation::Position);
        let frame =
            CacheInvalidationFrame::new(&self.stream, message).encode().map_err(|error| error.to_string())?;
        within(PUBLISH_TIMEOUT, self.add_over(link, NewEntry { field: &field(None), frame: &frame })).await
    }

    /// Appends an entry. Returns the place after it.
    async fn add(&self, connection: &mut Option<Arc<Link>>, entry: NewEntry<'_>) -> Result<Place, String> {
        // It may have closed since the last message. Then a new one is used. Subscribers ignore a message
        // that arrives twice.
        if let Some(present) = connection {
            let added = async { Ok::<_, Infallible>(self.add_over(present, entry).await) };
            if let Ok(place) = within(PUBLISH_TIMEOUT, added).await? {
                return Ok(place);
            }
        }
        let link = connection.insert(Arc::new(self.connect().await?));
        within(PUBLISH_TIMEOUT, self.add_over(link, entry)).await
    }

    async fn add_over(&self, link: &Link, entry: NewEntry<'_>) -> Result<Place, String> {
        // Read before the request. A later number may be of a stream that a peer has created since, and a gap
        // in that stream would flush all caches.
        let highest = self.highest.load(Ordering::Relaxed);
        // The server numbers the messages without gaps, so subscribers notice when some were trimmed.
        let mut added = self.add_as(link, &["NOMKSTREAM", "0-*"], entry).await?;
        if added.0 == Value::Nil && highest > 0 {
            // A round number, so that processes which continue the stream at once do not each leave a gap.
            let number = (highest / GAP + 2).saturating_mul(GAP);
            added = self.add_as(link, &[&format!("0-{number}")], entry).await?;
        }
        // The stream is new, or another process has continued it first.
        if added.0 == Value::Nil || is_refused(&added.0, "ERR") {
            added = self.add_as(link, &["0-*"], entry).await?;
        }
        let (id, stream) = added;
        self.check_id_support(&id)?;
        let place = place_after(stream, &parsed::<String>(id)?, entry.field, entry.frame);
        self.highest.fetch_max(place.number, Ordering::Relaxed);
        Ok(place)
    }

    async fn add_as(&self, link: &Link, id: &[&str], entry: NewEntry<'_>) -> Result<Answer, String> {
        let add = |command: &mut Cmd| {
            command.arg(&self.stream).arg("MAXLEN").arg(self.capacity).arg(id);
            command.arg(entry.field).arg(entry.frame).clone()
        };
        let added = link.ask(add(&mut redis::cmd("XADD"))).await?;
        if is_refused(&added.0, "OOM") {
            return link.ask(add(redis::cmd("EVAL").arg(ADD_WHEN_FULL).arg(1))).await;
        }
        Ok(added)
    }
}
