//! [`NearKeys`]: the known keys that a text without a record may mean.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use crate::base::error::unescaped;
use crate::base::sync::{Arc, PlainMutex};
use crate::engine::Engine;
use crate::insight::caches::contents::COST;
use crate::insight::keys::KeyNames;
use crate::key::without_version;
use crate::observe::observe;

/// How many keys are suggested.
const SUGGESTED: usize = 8;

/// A shorter search is simply repeated.
const NOTICEABLE: Duration = Duration::from_millis(10);

/// A longer text is not compared letter by letter, which takes quadratic time.
const LONGEST_TYPO: usize = 64;

/// How a key resembles a text. The closest comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Likeness {
    /// The text is the key without its escapes, or without the version of its function.
    Printed,
    /// They differ only in case, quotes or surrounding spaces.
    Spelling,
    /// The text is one or more segments of the key.
    Segments,
    /// The key contains the text, or differs from it in one character.
    Loose,
}

/// Stored keys, the closest first.
#[derive(Debug, Default)]
pub(super) struct NearKeys(BTreeSet<(Likeness, String)>);

/// The latest slow search in a cache. The page asks for the same text every few seconds.
#[derive(Debug, Default)]
pub(in crate::insight) struct KnownNearKeys(PlainMutex<Option<Known>>);

#[derive(Debug)]
struct Known {
    text: String,
    keys: Arc<NearKeys>,
    until: Instant,
}

impl KnownNearKeys {
    /// Visits every entry, unless it has just done that for this text: O(entries).
    pub(super) fn of(&self, engine: &Engine, names: &KeyNames, text: &str) -> Arc<NearKeys> {
        let mut known = self.0.lock();
        let began = Instant::now();
        if let Some(known) = &*known
            && known.text == text
            && began < known.until
        {
            return Arc::clone(&known.keys);
        }
        let keys = Arc::new(NearKeys::search(engine, names, text));
        let took = began.elapsed();
        if took > NOTICEABLE {
            *known =
                Some(Known { text: text.to_owned(), keys: Arc::clone(&keys), until: began + took * COST });
        }
        keys
    }
}

impl NearKeys {
    /// Compares the keys in the store, and those that were removed or have missed lately.
    fn search(engine: &Engine, names: &KeyNames, text: &str) -> Self {
        let folded = folded(text);
        let mut near = BTreeSet::new();
        let mut compare = |stored: &str| {
            let spellings = [names.shown(stored), stored, &without_version(stored)].map(unescaped);
            if let Some(likeness) = likeness(&spellings, text, &folded) {
                near.insert((likeness, stored.to_owned()));
                if near.len() > SUGGESTED {
                    near.pop_last();
                }
            }
        };
        engine.inspector().visit(|key, _, _| compare(key.as_str()));
        let recorder = observe(engine);
        recorder.removed.latest(|_| true).iter().for_each(|removed| compare(removed.key.as_str()));
        recorder.misses.latest(|_| true).iter().for_each(|miss| compare(miss.key.as_str()));
        Self(near)
    }

    /// The key that the page prints as this text, if there is exactly one.
    pub(super) fn printed_alike(&self) -> Option<&str> {
        let mut alike = self.0.iter().filter(|(likeness, _)| *likeness == Likeness::Printed);
        match (alike.next(), alike.next()) {
            (Some((_, key)), None) => Some(key),
            _ => None,
        }
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|(_, key)| key.as_str())
    }
}

/// The first of the `spellings` is the one that the page prints.
fn likeness(spellings: &[String; 3], text: &str, wanted: &str) -> Option<Likeness> {
    if spellings.iter().any(|spelling| spelling == text) {
        return Some(Likeness::Printed);
    }
    let key = folded(&spellings[0]);
    let may_be_typo = wanted.len() <= LONGEST_TYPO && key.len().abs_diff(wanted.len()) <= 1;
    if wanted.is_empty() {
        None
    } else if key == wanted {
        Some(Likeness::Spelling)
    } else if key.contains(wanted) && format!(":{key}:").contains(&format!(":{wanted}:")) {
        Some(Likeness::Segments)
    } else if key.contains(wanted) || (may_be_typo && strsim::osa_distance(&key, wanted) == 1) {
        Some(Likeness::Loose)
    } else {
        None
    }
}

/// A text without what people add or change when they copy a key.
fn folded(text: &str) -> String {
    text.trim_matches(|letter: char| letter.is_whitespace() || "\"'`“”‘’".contains(letter)).to_lowercase()
}
