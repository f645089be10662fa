//! Implied tags: they stand for rows that a value does not contain yet, but could.
//!
//! | the implied tag of | is on | ends with |
//! |---|---|---|
//! | any row | a list or a `None` that states no narrower tag than the collection | `user:7`, `user:8`, .. |
//! | an absence | a `None` or an empty list that does not say which insert ends it | each tag that a user can have |
//!
//! No message carries them. Each process derives them from the tags that it invalidates or receives. So that
//! also works if the writer runs an earlier release, or does not know the entity.

use std::borrow::Cow;
use std::sync::OnceLock;

use super::{Tag, forms, in_db, is_internal};

const ANY_ROW: &str = "db:%*:%row:";
const ABSENCE: &str = "db:%*:%absence:";

static ENTITIES: OnceLock<Vec<Implied>> = OnceLock::new();

/// The implied tags of one entity.
#[derive(Debug)]
pub(crate) struct Implied {
    pub(crate) entity: &'static str,
    pub(crate) collection: Option<&'static str>,
    pub(crate) any_row: Tag,
    pub(crate) absence: Tag,
    /// How the tag of each id begins. This and the next two are in their plain forms.
    start_of_ids: String,
    /// Its tags without a placeholder, such as that of the collection.
    constants: Vec<String>,
    /// How its other tags begin.
    starts: Vec<String>,
}

impl Implied {
    pub(crate) fn new(entity: &'static str) -> Self {
        let name = forms::plain(entity);
        let tag = |kind: &str| Tag::from(forms::stored(&[kind, &name].concat()));
        let (start_of_ids, constants, starts) = (format!("{name}:"), Vec::new(), Vec::new());
        Self {
            entity,
            collection: None,
            any_row: tag(ANY_ROW),
            absence: tag(ABSENCE),
            start_of_ids,
            constants,
            starts,
        }
    }

    /// Adds a tag that the entity can have, such as `team:{team}`.
    pub(crate) fn add(&mut self, template: &str) {
        match template.split_once(['{', '}']) {
            Some((start, _)) => self.starts.push(forms::plain(start).into_owned()),
            None => self.constants.push(forms::plain(template).into_owned()),
        }
    }

    /// `None` if the program does not know which tags the entity has.
    pub(crate) fn of(entity: &str) -> Option<&'static Self> {
        entities().iter().find(|one| one.entity == entity)
    }

    /// The entity whose absence a tag stands for.
    pub(crate) fn of_absence(tag: &str) -> Option<&'static Self> {
        is_absence(tag).then(|| entities().iter().find(|one| one.absence.as_str() == tag))?
    }

    fn can_have(&self, tag: &str) -> bool {
        self.all_starts().any(|start| tag.starts_with(start)) || self.constants.iter().any(|own| own == tag)
    }

    fn all_starts(&self) -> impl Iterator<Item = &String> {
        self.starts.iter().chain([&self.start_of_ids])
    }
}

/// Call it before a cache is used.
pub(crate) fn register(all: fn() -> Vec<Implied>) {
    ENTITIES.get_or_init(all);
}

fn entities() -> &'static [Implied] {
    ENTITIES.get().map_or(&[], Vec::as_slice)
}

pub(crate) fn is_absence(tag: &str) -> bool {
    tag.starts_with(ABSENCE)
}

/// The name of the entity in an implied tag. `None` for other tags.
pub(crate) fn entity_in(tag: &str) -> Option<&str> {
    tag.strip_prefix(ANY_ROW).or_else(|| tag.strip_prefix(ABSENCE))
}

/// The tags that the invalidation of `tag` implies.
pub(crate) fn by(tag: &str) -> Vec<&'static str> {
    let mut implied = Vec::new();
    if entities().is_empty() || is_internal(tag) {
        return implied;
    }
    let (own, of_query) = (forms::plain(tag), in_db(tag).map(forms::plain));
    for entity in entities() {
        if own.starts_with(&entity.start_of_ids) {
            implied.push(entity.any_row.as_str());
        }
        if entity.can_have(&own) || of_query.as_ref().is_some_and(|tag| entity.can_have(tag)) {
            implied.push(entity.absence.as_str());
        }
    }
    implied
}

/// All that the invalidation of `tag` ends: what it implies, and its own forms.
pub(crate) fn with_forms(tag: &str) -> impl Iterator<Item = Cow<'_, str>> {
    by(tag).into_iter().map(Cow::Borrowed).chain(forms::all(tag))
}

/// Whether a tag that begins with `start` may imply `implied`.
pub(crate) fn may_follow_from(start: &str, implied: &str) -> bool {
    let start = forms::plain(start);
    let meets = |own: &String| own.starts_with(&*start) || start.starts_with(own);
    match Implied::of_absence(implied) {
        Some(entity) => entity.all_starts().chain(&entity.constants).any(meets),
        None => entities().iter().any(|one| one.any_row.as_str() == implied && meets(&one.start_of_ids)),
    }
}

/// The entities of which the tags from a closure describe a list without a narrower tag.
///
/// `entity_tags` begins with the tag of the collection, and for a list it ends with that of any row. A
/// closure may also call it for each row, and then add the collection. Any other tag at the end is a narrower
/// one.
pub(crate) fn open_lists(tags: &[Tag]) -> impl Iterator<Item = &'static Implied> {
    let [first, last] = [tags.first(), tags.last()].map(|tag| tag.map(Tag::as_str));
    let is_open = last.is_some_and(|last| {
        entity_in(last).is_some() || entities().iter().any(|one| one.collection == Some(last))
    });
    let is_listed = move |one: &&Implied| tags.contains(&one.any_row) || [first, last] == [one.collection; 2];
    entities().iter().filter(move |one| is_open && is_listed(one))
}

pub(crate) fn is_any_row(tag: &str) -> bool {
    tag.starts_with(ANY_ROW)
}
