//! The last published number of each publisher, on an in-process bus.

use std::collections::HashMap;

use smol_str::SmolStr;

use crate::base::time::position::CachePosition;

/// The maximum number of publisher generations that are tracked.
pub(super) const MAX_HEADS: usize = 4_096;

/// The last published number of each generation of each publisher.
///
/// At most [`MAX_HEADS`] are tracked. Beyond that, the one that published least recently is forgotten, and
/// [`all`](Self::all) returns nothing from then on.
#[derive(Debug, Default)]
pub(super) struct Heads {
    known: HashMap<(SmolStr, u64), Head>,
    /// Counts the recorded positions, to find the publisher that has published least recently.
    advanced: u64,
    some_are_forgotten: bool,
}

#[derive(Debug)]
struct Head {
    sequence: u64,
    /// The value of the counter when this was last updated.
    advanced: u64,
}

impl Heads {
    /// Records a position. A lower number changes nothing.
    pub(super) fn advance(&mut self, position: &CachePosition) {
        self.advanced += 1;
        let key = (position.publisher_name().clone(), position.generation());
        let advanced = self.advanced;
        if let Some(head) = self.known.get_mut(&key) {
            head.sequence = head.sequence.max(position.sequence());
            head.advanced = advanced;
            return;
        }
        if self.known.len() >= MAX_HEADS {
            self.forget_one();
        }
        self.known.insert(key, Head { sequence: position.sequence(), advanced });
    }

    /// Forgets the generation that has published least recently.
    fn forget_one(&mut self) {
        let oldest = self.known.iter().min_by_key(|(_, head)| head.advanced).map(|(key, _)| key.clone());
        if let Some(oldest) = oldest {
            self.known.remove(&oldest);
            self.some_are_forgotten = true;
        }
    }

    /// The last published number of this generation, if it is known.
    pub(super) fn of(&self, publisher: &str, generation: u64) -> Option<u64> {
        self.known.get(&(SmolStr::new(publisher), generation)).map(|head| head.sequence)
    }

    /// The positions of all publishers, or nothing if some were forgotten.
    pub(super) fn all(&self) -> Vec<CachePosition> {
        if self.some_are_forgotten {
            return Vec::new();
        }
        let heads = self.known.iter();
        heads
            .map(|((publisher, generation), head)| CachePosition::new(publisher, *generation, head.sequence))
            .collect()
    }
}
