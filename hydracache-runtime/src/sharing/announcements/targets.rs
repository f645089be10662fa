//! [`Targets`]: what one announcement names. It stays small, however large its write is.

use smallvec::SmallVec;

use super::format::{MAX_TEXT_BYTES, OpenTarget};
use crate::engine::{Engine, Reach};
use crate::invalidation::CacheInvalidation;
use crate::key::secret;
use crate::key::tag::{Reserved, starts};

/// With more targets, an announcement names their first segments, or else everything.
const MAX_TARGETS: usize = 64;

/// The limit for the targets together with the forms that the cache adds for queries.
const MAX_FORMS: usize = 4 * MAX_TARGETS;

#[derive(Debug, Default)]
pub(super) struct Targets {
    all: Vec<OpenTarget>,
    /// How many of them were sent.
    sent: usize,
    /// There were too many, so further ones are widened too.
    is_widened: bool,
}

impl Targets {
    pub(super) fn all(&self) -> &[OpenTarget] {
        &self.all
    }

    pub(super) fn unsent(&self) -> &[OpenTarget] {
        &self.all[self.sent..]
    }

    pub(super) fn mark_sent(&mut self) {
        self.sent = self.all.len();
    }

    /// `what` is [announceable].
    pub(super) fn add(&mut self, what: CacheInvalidation, reach: Reach) {
        if self.is_widened {
            return self.add_first_segment(&what);
        }
        self.insert(OpenTarget { what, reach });
        if self.are_too_many() {
            let exact = std::mem::replace(self, Self { is_widened: true, ..Self::default() });
            for target in &exact.all {
                self.add_first_segment(&target.what);
            }
        }
    }

    /// Adds all that shares its first segment with `what`, as a wide target.
    pub(super) fn add_first_segment(&mut self, what: &CacheInvalidation) {
        let everything = OpenTarget { what: CacheInvalidation::Flush, reach: Reach::Wide };
        if self.all.first() == Some(&everything) {
            return;
        }
        for what in first_segment_of(what) {
            self.insert(OpenTarget { what, reach: Reach::Wide });
        }
        if self.are_too_many() {
            *self = Self { all: vec![everything], sent: 0, is_widened: true };
        }
    }

    fn insert(&mut self, target: OpenTarget) {
        if !self.all.contains(&target) {
            self.all.push(target);
        }
    }

    fn are_too_many(&self) -> bool {
        self.all.len() > MAX_FORMS
            || self.all.iter().filter(|target| !target.what.is_internal()).count() > MAX_TARGETS
    }
}

/// A target as other processes may get it: short, and without secrets. It may be wider than `what`.
pub(super) fn announceable(engine: &Engine, what: &CacheInvalidation) -> CacheInvalidation {
    let what = match what.clone().outgoing() {
        CacheInvalidation::Expire(key) => CacheInvalidation::Key(key),
        other => other,
    };
    // Such a tier stores no digests either, because a short secret could be guessed from one.
    if engine.config().sharing.has_tier_that_hides_keys
        && let CacheInvalidation::Key(key) = &what
        && secret::has_secret(Some(engine.id()), key)
    {
        return shortened(CacheInvalidation::Namespace(before_colon(key).to_owned()));
    }
    shortened(what.concealed(engine.id()))
}

fn shortened(what: CacheInvalidation) -> CacheInvalidation {
    let Some(text) = what.text().filter(|text| text.len() > MAX_TEXT_BYTES) else { return what };
    if let CacheInvalidation::Tag(tag) = &what {
        let start = Reserved::Start.strip(tag).unwrap_or(tag);
        return CacheInvalidation::Tag(starts::of_head(start).as_str().to_owned());
    }
    match before_colon(text) {
        first if first.len() <= MAX_TEXT_BYTES => CacheInvalidation::Prefix(first.to_owned()),
        _ => CacheInvalidation::Flush,
    }
}

/// The targets that stand for all with the same first segment. A tag without one stands for itself.
fn first_segment_of(what: &CacheInvalidation) -> SmallVec<CacheInvalidation, 2> {
    match what {
        CacheInvalidation::Tag(tag) => {
            let own = Reserved::Start.strip(tag).unwrap_or(tag);
            let Some(start) = starts::of_tags([own].into_iter()).pop() else {
                return SmallVec::inline([what.clone()]);
            };
            // In a second tier, only the tag of a row reaches the lists of programs that know its type.
            let any_row = format!("{}?", Reserved::Start.strip(start.as_str()).unwrap_or_default());
            SmallVec::inline([start.as_str().to_owned(), any_row].map(CacheInvalidation::Tag))
        }
        CacheInvalidation::Key(key) | CacheInvalidation::Prefix(key) => {
            SmallVec::inline([CacheInvalidation::Prefix(before_colon(key).to_owned())])
        }
        _ => SmallVec::inline([what.clone()]),
    }
}

fn before_colon(key: &str) -> &str {
    key.split(':').next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of_tags(tags: impl Iterator<Item = String>) -> Vec<(Option<String>, Reach)> {
        let mut targets = Targets::default();
        tags.for_each(|tag| targets.add(CacheInvalidation::Tag(tag), Reach::Exact));
        targets.all.iter().map(|target| (target.what.text().map(str::to_owned), target.reach)).collect()
    }

    #[test]
    fn more_than_64_targets_become_their_first_segments_or_everything() {
        let users = |count| (0..count).map(|id| format!("user:{id}"));
        assert!(of_tags(users(64)).iter().map(|(_, reach)| *reach).eq([Reach::Exact; 64]));
        let wide = |tag: &str| (Some(tag.to_owned()), Reach::Wide);
        let with_list = users(65).chain(["users".to_owned()]);
        assert_eq!(of_tags(with_list), ["%start:user:", "user:?", "users"].map(wide));
        assert_eq!(of_tags((1000..1100).map(|id| format!("{id}:orders"))), [(None, Reach::Wide)]);
    }

    #[test]
    fn a_long_target_becomes_a_wider_one() {
        let long = "x".repeat(MAX_TEXT_BYTES);
        let tag = shortened(CacheInvalidation::Tag(format!("page:{long}")));
        assert_eq!(tag, CacheInvalidation::Tag(format!("%start:page:{}", &long[..123])));
        let key = |text| shortened(CacheInvalidation::Key(text));
        assert_eq!(key(format!("get@0:{long}")), CacheInvalidation::Prefix("get@0".to_owned()));
        assert_eq!(key(format!("x{long}")), CacheInvalidation::Flush);
    }
}
