//! A very simple model of a cache with unlimited capacity: invalidated entries are removed at once.

use std::collections::BTreeMap;

use super::mirror::covers;

/// The options of an entry.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Life {
    pub(crate) ttl: Option<u64>,
    /// One bit per tag.
    pub(crate) tags: u8,
}

#[derive(Debug)]
struct Kept {
    value: u32,
    life: Life,
    stored_at: u64,
    /// Stored by the typed cache.
    in_view: bool,
    /// The typed cache was cleared after the entry was stored under its raw key.
    hidden: bool,
}

/// Whether a fill must be stored.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Must,
    MustNot,
    /// A write to another key of the same shard may reject the fill.
    May,
}

/// What happened after a fill token was taken.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each field records one kind of change")]
struct Token {
    key: &'static str,
    key_written: bool,
    anything_written: bool,
    tags: u8,
    flushed: bool,
    cleared: bool,
    taken_at: u64,
}

/// What happened after a write intent was opened.
#[derive(Debug)]
struct Intent {
    key: &'static str,
    disturbed: bool,
    /// Another change that affects the key or its tags.
    perhaps: bool,
    cleared: bool,
    opened_at: u64,
}

/// A finished intent.
#[derive(Debug)]
pub(crate) struct Closed {
    pub(crate) key: &'static str,
    pub(crate) verdict: Verdict,
    cleared: bool,
}

#[derive(Debug, Default)]
pub(crate) struct Model {
    pub(crate) now: u64,
    kept: BTreeMap<&'static str, Kept>,
    token: Option<Token>,
    intent: Option<Intent>,
}

impl Model {
    fn find(&self, key: &str) -> Option<&Kept> {
        let kept = self.kept.get(key)?;
        kept.life.ttl.is_none_or(|ttl| self.now < kept.stored_at + ttl).then_some(kept)
    }

    pub(crate) fn get(&self, key: &str) -> Option<u32> {
        self.find(key).map(|kept| kept.value)
    }

    pub(crate) fn get_in_view(&self, key: &str) -> Option<u32> {
        self.find(key).filter(|kept| !kept.hidden).map(|kept| kept.value)
    }

    fn store(&mut self, key: &'static str, value: u32, life: Life, in_view: bool) {
        self.kept.insert(key, Kept { value, life, stored_at: self.now, in_view, hidden: false });
    }

    fn record_write(&mut self, key: &str) {
        if let Some(token) = &mut self.token {
            token.anything_written = true;
            token.key_written |= token.key == key;
        }
        self.disturb(key);
    }

    fn disturb(&mut self, key: &str) {
        if let Some(intent) = &mut self.intent {
            intent.disturbed |= intent.key == key;
        }
    }

    fn disturb_perhaps(&mut self) {
        if let Some(intent) = &mut self.intent {
            intent.perhaps = true;
        }
    }

    pub(crate) fn put(&mut self, key: &'static str, value: u32, life: Life, in_view: bool) {
        self.store(key, value, life, in_view);
        self.record_write(key);
    }

    pub(crate) fn load(&mut self, key: &'static str, value: u32, life: Life, in_view: bool) -> u32 {
        let found = if in_view { self.get_in_view(key) } else { self.get(key) };
        if let Some(found) = found {
            return found;
        }
        self.store(key, value, life, in_view);
        self.disturb(key);
        // A loaded value may be newer than the value read under a token, so a fill may be rejected.
        if let Some(token) = &mut self.token {
            token.anything_written = true;
        }
        value
    }

    /// Removes or expires a key. Returns whether a read would have found it.
    pub(crate) fn end(&mut self, key: &'static str) -> bool {
        let found = self.get(key).is_some();
        self.kept.remove(key);
        self.record_write(key);
        found
    }

    /// Removes all keys with the prefix. Returns how many of them a read would have found.
    pub(crate) fn invalidate_prefix(&mut self, prefix: &str) -> u64 {
        let covered: Vec<_> = self.kept.keys().copied().filter(|key| covers(prefix, key)).collect();
        let ended = covered.into_iter().filter(|key| self.end(key)).count();
        if let Some(token) = &mut self.token {
            token.anything_written = true;
            token.key_written |= covers(prefix, token.key);
            // A prefix with one segment is also a namespace.
            token.cleared |= prefix == "v";
        }
        if let Some(intent) = &mut self.intent {
            intent.disturbed |= covers(prefix, intent.key);
        }
        ended as u64
    }

    pub(crate) fn open_intent(&mut self, key: &'static str) {
        self.intent =
            Some(Intent { key, disturbed: false, perhaps: false, cleared: false, opened_at: self.now });
        if let Some(token) = &mut self.token {
            token.anything_written = true;
        }
    }

    /// Whether the clock advanced after the intent was opened.
    pub(crate) fn intent_has_aged(&self) -> bool {
        self.intent.as_ref().is_some_and(|intent| intent.opened_at != self.now)
    }

    /// Stores the value of an intent.
    pub(crate) fn put_meant(&mut self, closed: &Closed, value: u32, life: Life) {
        self.put(closed.key, value, life, false);
        // As after a fill, the value belongs to the time before the typed cache was cleared.
        self.kept.get_mut(closed.key).expect("the key was just stored").hidden = closed.cleared;
    }

    /// Finishes the intent. Returns whether its value must be stored.
    pub(crate) fn close_intent(&mut self) -> Closed {
        let intent = self.intent.take().expect("an intent is open");
        let verdict = match intent {
            Intent { disturbed: true, .. } => Verdict::MustNot,
            Intent { perhaps: true, .. } => Verdict::May,
            _ => Verdict::Must,
        };
        Closed { key: intent.key, verdict, cleared: intent.cleared }
    }

    pub(crate) fn invalidate_tag(&mut self, tag: usize) {
        self.disturb_perhaps();
        self.kept.retain(|_, kept| kept.life.tags >> tag & 1 == 0);
        if let Some(token) = &mut self.token {
            token.tags |= 1 << tag;
        }
    }

    pub(crate) fn flush(&mut self) {
        self.disturb_perhaps();
        self.kept.clear();
        if let Some(token) = &mut self.token {
            token.flushed = true;
        }
    }

    pub(crate) fn clear_view(&mut self) {
        self.disturb_perhaps();
        if let Some(intent) = &mut self.intent {
            intent.cleared = true;
        }
        self.kept.retain(|_, kept| !kept.in_view);
        for kept in self.kept.values_mut() {
            kept.hidden = true;
        }
        if let Some(token) = &mut self.token {
            token.cleared = true;
        }
    }

    pub(crate) fn take_token(&mut self, key: &'static str) {
        self.token = Some(Token {
            key,
            key_written: false,
            anything_written: false,
            tags: 0,
            flushed: false,
            cleared: false,
            taken_at: self.now,
        });
    }

    pub(crate) fn may_fill(&self, life: Life) -> Verdict {
        let Some(token) = &self.token else { return Verdict::MustNot };
        if token.key_written || token.flushed || token.tags & life.tags != 0 {
            Verdict::MustNot
        } else if token.anything_written || self.intent.is_some() {
            Verdict::May
        } else {
            Verdict::Must
        }
    }

    /// Whether the clock advanced after the token was taken.
    pub(crate) fn token_has_aged(&self) -> bool {
        self.token.as_ref().is_some_and(|token| token.taken_at != self.now)
    }

    pub(crate) fn fill(&mut self, value: u32, life: Life) {
        let token = self.token.as_mut().expect("a fill has a token");
        // A second fill with the same token may be rejected because of the first one.
        token.anything_written = true;
        let (key, cleared) = (token.key, token.cleared);
        self.store(key, value, life, false);
        self.disturb(key);
        // A value read before the typed cache was cleared is hidden from it, like one stored before.
        self.kept.get_mut(key).expect("the key was just stored").hidden = cleared;
    }
}
