//! Finds the targets of a large write that may reach a name.

use std::collections::HashMap;
use std::sync::OnceLock;

use smol_str::SmolStr;

use super::target::Target;
use crate::dependency::{Kind, name_prefix};
use crate::key::zones::without_zones;
use crate::key::{stored, without_version};

/// The positions of the targets of a write, so that a call inside it takes constant time.
#[derive(Debug, Default)]
pub(super) struct Index {
    keys: HashMap<SmolStr, usize>,
    tags: HashMap<SmolStr, usize>,
    /// One key and one tag for each first segment. The letter `k` or `t` before the segment tells them apart.
    by_first_segment: HashMap<String, usize>,
    /// The keys in the order of their text, for long keys, of which only the head is known.
    sorted_keys: OnceLock<Vec<usize>>,
    /// The targets that cannot be looked up by their text. Each search compares them all.
    others: Vec<usize>,
}

impl Index {
    #[cold]
    pub(super) fn new(targets: &[Target]) -> Self {
        let mut index = Self::default();
        for (at, target) in targets.iter().enumerate() {
            let (map, kind, text) = match target {
                Target::Keys(key) if stored::cut_first_segment(key).is_none() => (&mut index.keys, "k", key),
                Target::Tag(tag) => (&mut index.tags, "t", tag),
                Target::Keys(_) | Target::Tags(_) | Target::Start(_) | Target::Everything => {
                    index.others.push(at);
                    continue;
                }
            };
            map.insert(text.clone(), at);
            index.by_first_segment.insert([kind, name_prefix(text)].concat(), at);
        }
        index
    }

    /// The positions of the keys that begin with `head`.
    #[cold]
    fn with_head<'a>(&'a self, head: &str, targets: &[Target]) -> &'a [usize] {
        let text = |at: &usize| if let Target::Keys(key) = &targets[*at] { key.as_str() } else { "" };
        let sorted = self.sorted_keys.get_or_init(|| {
            let mut all: Vec<_> = self.keys.values().copied().collect();
            all.sort_by_key(text);
            all
        });
        let rest = &sorted[sorted.partition_point(|at| text(at) < head)..];
        &rest[..rest.partition_point(|at| text(at).starts_with(head))]
    }

    /// Whether `is_wanted` holds for one of the `targets` of which this index was built. Those that cannot
    /// invalidate the name may be skipped.
    #[inline]
    pub(super) fn any(
        &self,
        targets: &[Target],
        kind: Kind,
        text: &str,
        is_wanted: &dyn Fn(&Target) -> bool,
    ) -> bool {
        let is_wanted = |at: &usize| is_wanted(&targets[*at]);
        let has = |map: &HashMap<SmolStr, usize>, text: &str| map.get(text).is_some_and(is_wanted);
        if self.others.iter().any(is_wanted) {
            return true;
        }
        match kind {
            Kind::Key | Kind::RewrittenKey => {
                // A key is invalidated by itself, and by each of its prefixes that ends at a `:`.
                let key = without_zones(text);
                let mut ends = key.match_indices(':').map(|(at, _)| at).chain([key.len()]);
                if ends.any(|end| has(&self.keys, &key[..end])) {
                    return true;
                }
                // Of a long key only the head is stored, so any target with that head may invalidate it.
                stored::head_of(&key).is_some_and(|head| self.with_head(head, targets).iter().any(is_wanted))
            }
            Kind::Tag => has(&self.tags, text),
            Kind::Namespace => has(&self.keys, &without_version(text)),
            Kind::Flush => false,
            // For a group of names only the first segment of a target counts, so one target stands for many.
            Kind::KeyPrefix | Kind::TagPrefix | Kind::AnyTag | Kind::Anything => {
                has(&self.keys, text) || self.by_first_segment.values().any(is_wanted)
            }
        }
    }
}
