//! Invalidation messages: what is invalidated, by which publisher, with which number.

use std::{mem, slice};

use crate::base::time::position::CachePosition;
use crate::key::tag::Reserved;

/// What a message invalidates in every cache that receives it.
///
/// Keys of annotated functions begin with the name and the `version` of the function. Receivers invalidate
/// the same key, namespace or prefix in every version of the function that they contain. So nodes with the
/// old and the new version can run side by side during a deployment.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum CacheInvalidation {
    /// Removes the entry with this key.
    Key(String),
    /// Expires the entry with this key. It can still be served as a stale value.
    Expire(String),
    /// Invalidates all entries with this tag.
    Tag(String),
    /// Invalidates all entries of this namespace.
    Namespace(String),
    /// Removes all entries whose key equals this prefix or continues it with more segments. A `:` at the
    /// end is ignored.
    Prefix(String),
    /// Invalidates all entries. Also replaces all earlier messages of the same publisher.
    Flush,
    /// Several invalidations in one message, in their order. Contains neither `Flush` nor `Position` nor
    /// another batch.
    ///
    /// A cache sends the targets of a write as a batch, and so the writes that wait; see
    /// [`max_batch_bytes`](crate::CacheInvalidationBus::max_batch_bytes). If a
    /// transport cannot carry batches, its `publish` returns [`ErrorKind::Encode`](crate::ErrorKind::Encode),
    /// and the cache publishes a flush instead.
    Batch(Vec<CacheInvalidation>),
    /// Invalidates nothing. Contains the number of the last message of its publisher, or 0 if there was none.
    ///
    /// Caches send it every five seconds, so that receivers notice the loss of the last message.
    Position,
}

impl CacheInvalidation {
    /// The key, tag, namespace or prefix, if there is one.
    pub(crate) fn text(&self) -> Option<&str> {
        match self {
            Self::Key(text)
            | Self::Expire(text)
            | Self::Tag(text)
            | Self::Namespace(text)
            | Self::Prefix(text) => Some(text),
            Self::Flush | Self::Position | Self::Batch(_) => None,
        }
    }

    /// The invalidations of a batch, or this one alone.
    pub(crate) fn each(&self) -> &[Self] {
        match self {
            Self::Batch(all) => all,
            alone => slice::from_ref(alone),
        }
    }

    /// As [`each`](Self::each), by value.
    pub(crate) fn into_each(self) -> impl Iterator<Item = Self> {
        let (all, alone) = match self {
            Self::Batch(all) => (all, None),
            alone => (Vec::new(), Some(alone)),
        };
        all.into_iter().chain(alone)
    }

    /// The number of invalidations, for counters. Those that the cache has added itself are left out.
    pub(crate) fn count(&self) -> u64 {
        self.each().iter().filter(|one| !one.is_internal()).count() as u64
    }

    /// The invalidation of a key that has got a new value. Its mark lets receivers count it apart. The mark
    /// is a tag that no entry has.
    pub(crate) fn of_put(key: &str) -> Self {
        Self::Batch(vec![Self::Tag(Reserved::Put.text().to_owned()), Self::Key(key.to_owned())])
    }

    /// Whether it only says that the next invalidation is [that of a `put`](Self::of_put).
    pub(crate) fn is_mark_of_put(&self) -> bool {
        matches!(self, Self::Tag(tag) if Reserved::Put.matches(tag))
    }

    /// How many of the [counted](Self::count) invalidations are those of a `put`.
    pub(crate) fn puts(&self) -> u64 {
        self.each().windows(2).filter(|pair| pair[0].is_mark_of_put()).count() as u64
    }

    /// The invalidation of a `put` without its mark. Any other one is returned as it is.
    pub(crate) fn without_mark_of_put(self) -> Self {
        match self.each() {
            [mark, key] if mark.is_mark_of_put() => key.clone(),
            _ => self,
        }
    }

    /// Whether it opens or closes a write, and so invalidates nothing.
    pub(crate) fn is_announcement(&self) -> bool {
        matches!(self, Self::Tag(tag) if Reserved::Open.matches(tag) || Reserved::Close.matches(tag))
    }

    /// Whether that holds for each part. An empty batch is a barrier, and does not count.
    pub(crate) fn only_announces(&self) -> bool {
        !self.each().is_empty() && self.each().iter().all(Self::is_announcement)
    }

    /// Whether the cache has added it to what the caller asked for.
    pub(crate) fn is_internal(&self) -> bool {
        matches!(self, Self::Tag(tag) if Reserved::is_internal(tag))
    }
}

/// An invalidation as a [`CacheInvalidationBus`](crate::CacheInvalidationBus) transports it.
///
/// A bus delivers messages unchanged. It may read [`publisher`](Self::publisher),
/// [`generation`](Self::generation) and [`sequence`](Self::sequence), for example to store messages for a
/// replay.
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as bus; }
/// use hydracache::bus::{CacheInvalidation, CacheInvalidationMessage};
///
/// let message = CacheInvalidationMessage::new("node-a", 7, 1, CacheInvalidation::Tag("users".into()));
/// assert_eq!((message.publisher(), message.generation(), message.sequence()), ("node-a", 7, 1));
/// assert_eq!(message.invalidation(), &CacheInvalidation::Tag("users".into()));
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct CacheInvalidationMessage {
    position: CachePosition,
    invalidation: CacheInvalidation,
}

impl CacheInvalidationMessage {
    /// A message with its number. Each generation of a publisher counts from 1.
    ///
    /// Every start of a publisher needs a new generation. If it counted from 1 again in an old generation,
    /// receivers would take its messages for duplicates. The sequence 0 makes the message
    /// [`unsequenced`](Self::unsequenced).
    pub fn new(
        publisher: impl AsRef<str>,
        generation: u64,
        sequence: u64,
        invalidation: CacheInvalidation,
    ) -> Self {
        Self { position: CachePosition::new(publisher, generation, sequence), invalidation }
    }

    /// A message of a source that does not number its messages. Every cache that receives it applies it, but
    /// its loss is not detected.
    ///
    /// ```
    /// # mod hydracache { pub use hydracache_runtime as bus; }
    /// use hydracache::bus::{CacheInvalidation, CacheInvalidationMessage};
    ///
    /// let message = CacheInvalidationMessage::unsequenced("a trigger", CacheInvalidation::Flush);
    /// assert!(!message.is_sequenced());
    /// ```
    pub fn unsequenced(publisher: impl AsRef<str>, invalidation: CacheInvalidation) -> Self {
        Self::new(publisher, 0, 0, invalidation)
    }

    /// The node id of the cache that published the message.
    pub fn publisher(&self) -> &str {
        self.position.publisher()
    }

    /// The generation of the publisher: a new number each time it starts.
    pub fn generation(&self) -> u64 {
        self.position.generation()
    }

    /// The number of the message, or 0 if it is unsequenced. For [`CacheInvalidation::Position`]: the number
    /// of the last published message.
    pub fn sequence(&self) -> u64 {
        self.position.sequence()
    }

    /// Whether receivers can detect the loss of messages of this source.
    pub fn is_sequenced(&self) -> bool {
        self.position.sequence() != 0 || self.invalidation == CacheInvalidation::Position
    }

    /// Publisher, generation and sequence together.
    pub fn position(&self) -> &CachePosition {
        &self.position
    }

    /// What the message invalidates.
    pub fn invalidation(&self) -> &CacheInvalidation {
        &self.invalidation
    }

    /// What the message invalidates, by value.
    pub fn into_invalidation(self) -> CacheInvalidation {
        self.invalidation
    }

    /// Adds an invalidation, which makes the message a batch.
    pub(crate) fn add(&mut self, more: CacheInvalidation) {
        match &mut self.invalidation {
            CacheInvalidation::Batch(all) => all.push(more),
            alone => {
                // `Flush` only fills the place until the next line.
                let first = mem::replace(alone, CacheInvalidation::Flush);
                *alone = CacheInvalidation::Batch(vec![first, more]);
            }
        }
    }

    /// Whether the message has its own number, so that it can be replayed.
    pub(crate) fn is_numbered(&self) -> bool {
        self.position.sequence() != 0 && self.invalidation != CacheInvalidation::Position
    }
}
