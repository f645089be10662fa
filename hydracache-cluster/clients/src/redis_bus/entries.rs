//! How a message is stored in the stream, and the commands that look at it.

use hydracache_runtime::CacheInvalidationFrame;
use redis::{Cmd, FromRedisValue, Pipeline, Value};
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::Shared;
use crate::numbered_stream::{Entry, Place, Stamp};
use crate::redis_server::{Link, accepted};

/// How many messages [`Shared::nearby_end`] fetches at most.
pub(super) const NEARBY: u64 = 8;

/// An answer, with the identity of the data of the server that gave it.
pub(super) type Answer = (Value, u128);

/// Ids with their only field and its value, which is the frame.
pub(super) type RawEntries = Vec<(String, (String, Vec<u8>))>;

/// The name of the field, which contains the stamp. An entry of the stream has exactly one field.
pub(super) fn field(stamp: Option<Stamp>) -> String {
    match stamp {
        Some(stamp) => format!("m {stamp}"),
        None => "m".to_owned(),
    }
}

/// The place after an entry with an id such as `0-42`.
pub(super) fn place_after(stream: u128, id: &str, field: &str, frame: &[u8]) -> Place {
    let number = id.split_once('-').and_then(|(_, number)| number.parse().ok()).unwrap_or_default();
    // An idle cache repeats its frame, but not its stamp.
    let hash = xxh3_64_with_seed(frame, xxh3_64(field.as_bytes()));
    Place { stream: Some(stream), number, hash: Some(hash) }
}

/// The place after the newest entry in an answer to `XREVRANGE`. Without one, the start of the stream.
pub(super) fn end_in((answer, stream): Answer) -> Result<Place, String> {
    Ok(match parsed::<RawEntries>(answer)?.first() {
        Some((id, (field, frame))) => place_after(stream, id, field, frame),
        None => start_of(stream),
    })
}

pub(super) fn start_of(stream: u128) -> Place {
    Place { stream: Some(stream), number: 0, hash: None }
}

pub(super) fn parsed<T: FromRedisValue>(answer: Value) -> Result<T, String> {
    redis::from_redis_value(accepted(answer)?).map_err(|error| error.to_string())
}

impl Shared {
    /// The command that returns the last messages up to an id, the newest first.
    pub(super) fn newest_up_to(&self, id: &str, count: usize) -> Cmd {
        let mut newest = redis::cmd("XREVRANGE");
        newest.arg(&self.stream).arg(id).arg("-").arg("COUNT").arg(count);
        newest
    }

    pub(super) fn decoded(&self, stream: u128, entries: RawEntries) -> Vec<Entry> {
        let decode = |(id, (field, frame)): (String, (String, Vec<u8>))| Entry {
            place: place_after(stream, &id, &field, &frame),
            stamp: field.strip_prefix("m ").and_then(Stamp::parse),
            message: CacheInvalidationFrame::decode_for(&self.stream, &frame),
        };
        entries.into_iter().map(decode).collect()
    }

    /// The number of the last message, if `place` is among the last few. Then one command shows both the end,
    /// and that the stream still contains `place`.
    pub(super) async fn nearby_end(&self, link: &Link, place: Place) -> Result<Option<u64>, String> {
        let mut since = redis::cmd("XREVRANGE");
        since.arg(&self.stream).arg("+").arg(format!("0-{}", place.number)).arg("COUNT").arg(NEARBY);
        let (answer, stream) = link.ask(since).await?;
        let entries: RawEntries = parsed(answer)?;
        let mut places = entries.iter().map(|(id, (field, frame))| place_after(stream, id, field, frame));
        if places.next_back() != Some(place) {
            return Ok(None);
        }
        Ok(Some(places.next().unwrap_or(place).number))
    }

    /// Runs a command, and checks in the same round trip that the stream still contains `place`. Returns
    /// `None` if it does not: the stream was then trimmed, deleted or replaced, however long it is now.
    ///
    /// The check runs after the command, so an answer is always about the stream that `place` belongs to.
    pub(super) async fn ask_at(
        &self,
        link: &Link,
        place: Place,
        command: Cmd,
    ) -> Result<Option<Answer>, String> {
        let mut both = Pipeline::new();
        both.add_command(command).add_command(self.newest_up_to(&format!("0-{}", place.number), 1));
        let Ok([answer, at_place]) = <[Answer; 2]>::try_from(link.ask_each(&both).await?) else {
            return Err("Redis has not answered".to_owned());
        };
        Ok(if end_in(at_place)? == place { Some(answer) } else { None })
    }
}
