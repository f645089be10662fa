//! A position in the stream of invalidations that a cache publishes.

use std::fmt;

use smol_str::SmolStr;

/// One message of one publisher: node id, generation and sequence number.
///
/// It also says how far a publisher has published: up to and including this message.
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as bus; }
/// use hydracache::bus::CachePosition;
///
/// let position = CachePosition::new("node-a", 7, 12);
/// assert_eq!(position.to_string(), "sequence 12 of `node-a` in generation 7");
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct CachePosition {
    publisher: SmolStr,
    generation: u64,
    sequence: u64,
}

impl CachePosition {
    /// The message number `sequence` that node `publisher` published in this `generation`.
    pub fn new(publisher: impl AsRef<str>, generation: u64, sequence: u64) -> Self {
        Self { publisher: SmolStr::new(publisher), generation, sequence }
    }

    /// The node id of the publisher.
    pub fn publisher(&self) -> &str {
        &self.publisher
    }

    /// The generation of the publisher: a new number each time the node starts.
    pub fn generation(&self) -> u64 {
        self.generation
    }

    /// The number of the message. Each generation starts at 1.
    pub fn sequence(&self) -> u64 {
        self.sequence
    }

    /// The node id of the publisher, cheap to clone.
    pub(crate) fn publisher_name(&self) -> &SmolStr {
        &self.publisher
    }
}

impl fmt::Display for CachePosition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { publisher, generation, sequence } = self;
        write!(f, "sequence {sequence} of `{publisher}` in generation {generation}")
    }
}
