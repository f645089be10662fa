//! Values that consist of entities, and the tags that their entries get.

use std::sync::Arc;

use crate::engine::tags_of_member;
use crate::entry::content::AnyValue;
use crate::entry::type_info::value_as;
use crate::functions::entity::shown::{ShownField, shown_fields, shown_tags};
use crate::functions::entity::{CacheEntity, Entities};
use crate::key::tag::implied::Implied;
use crate::key::tag::{Tag, TagSet, shorthand};
use crate::load::value_hook::{EVERY_TAG, EntryOverrides, OfAnyRow, ValueHook};

/// The tags of some entities and of their collection, for a value that hides them from the attribute:
/// `tags = |page| hydracache::entity_tags(&page.items)`.
///
/// Most such values only need `tags = ["user:*"]`. Use this function to narrow a page to fewer writes.
///
/// The rows inside an entity get reserved tags, which count on a read and do nothing on a write.
/// The set of a list ends with a reserved tag, so that the write of any row invalidates the entry. To avoid
/// that, add a narrower tag after it, as in `entity_tags(&page.items).entity("team", page.team)`. An empty
/// list or a `None` is invalidated by each tag that the entity can have.
///
/// ```
/// # struct User(u64);
/// # impl hydracache_runtime::CacheEntity for User {
/// #     type Id = u64;
/// #     const ENTITY: &'static str = "user";
/// #     const COLLECTION: Option<&'static str> = Some("users");
/// #     fn cache_id(&self) -> Option<&u64> { Some(&self.0) }
/// # }
/// use hydracache_runtime::{TagSet, entity_tags};
///
/// assert_eq!(entity_tags(&[User(1), User(2)]), TagSet::new().tag("users").tag("user:1").tag("user:2"));
/// ```
pub fn entity_tags<V: Entities + ?Sized>(value: &V) -> TagSet {
    let known = shown_tags(value.entities()).into_iter().fold(known_tags(value), TagSet::tag);
    match Implied::of(V::Entity::ENTITY) {
        implied if value.has_gap() => known.tag(tag_of_absence(implied)),
        Some(implied) if V::IS_LIST => known.tag(implied.any_row.clone()),
        _ => known,
    }
}

fn tag_of_absence(implied: Option<&Implied>) -> Tag {
    implied.map_or_else(|| EVERY_TAG.into(), |implied| implied.absence.clone())
}

fn known_tags<V: Entities + ?Sized>(value: &V) -> TagSet {
    distinct(V::Entity::collection_tag(), &mut value.entities().map(CacheEntity::cache_tags))
}

fn distinct(collection: Option<String>, of_entities: &mut dyn Iterator<Item = TagSet>) -> TagSet {
    let (all, mut seen) =
        (collection.map(Tag::from).into_iter().chain(of_entities.flatten()), foldhash::HashSet::default());
    all.filter(|tag| seen.insert(tag.clone())).fold(TagSet::new(), TagSet::tag)
}

/// The entities in the values of a function, without their type.
#[derive(Debug)]
pub struct EntityType {
    pub(crate) name: &'static str,
    pub(crate) collection: Option<&'static str>,
    pub(in crate::functions) is_list: bool,
    tags: fn(&AnyValue) -> TagSet,
    shown_tags: fn(&AnyValue) -> Vec<Tag>,
    pub(in crate::functions) shown_fields: fn() -> Vec<ShownField>,
    is_one: fn(&AnyValue) -> bool,
    has_gap: fn(&AnyValue) -> bool,
    /// [`extend_hook`](Self::extend_hook) behind a pointer, so that a program without entities lacks it.
    pub(crate) hook: ExtendHook,
}

type ExtendHook = fn(&'static EntityType, Option<ValueHook>, bool, (&[Tag], &[&str])) -> ValueHook;

/// What the tags of a call say about the rows that its value could get.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Stated {
    Nothing,
    /// Any row can enter.
    Collection,
    /// The write of a row that enters names one of these tags.
    Narrower,
}

impl EntityType {
    pub(crate) const fn of<V: Entities + 'static>() -> Self {
        Self {
            name: V::Entity::ENTITY,
            collection: V::Entity::COLLECTION,
            is_list: V::IS_LIST,
            tags: |value| known_tags(value_as::<V>(value)),
            shown_tags: |value| shown_tags(value_as::<V>(value).entities()),
            shown_fields: shown_fields::<V::Entity>,
            is_one: |value| !V::IS_LIST && value_as::<V>(value).entities().next().is_some(),
            has_gap: |value| value_as::<V>(value).has_gap(),
            hook: Self::extend_hook,
        }
    }

    /// Extends the hook of a call by the tags of the entities. `has_closure`: the attribute has
    /// `tags = |value| ..`. `stated` are the tags of the call, including those `of_module`.
    fn extend_hook(
        &'static self,
        own: Option<ValueHook>,
        has_closure: bool,
        (stated, of_module): (&[Tag], &[&str]),
    ) -> ValueHook {
        let stated = self.meaning_of(stated, of_module);
        let hook = move |value: &AnyValue, overrides: &mut EntryOverrides| {
            *overrides = own.as_ref().map(|own| own.call(value)).unwrap_or_default();
            if overrides.lacks_tags(has_closure) {
                overrides.depend_on_every_tag();
            }
            let stated = stated.max(self.meaning_of_closure(overrides.added_tags()));
            let of_new_rows = self.tags_of_new_rows(stated, (self.has_gap)(value));
            overrides
                .add(&mut self.tags_of(value).into_iter().chain(of_new_rows).chain((self.shown_tags)(value)));
        };
        match stated {
            Stated::Nothing => ValueHook::Tagging(Arc::new(hook)),
            Stated::Collection => {
                ValueHook::OfAnyRow(Arc::new(OfAnyRow { tag_of_error: shorthand::any_row(self.name), hook }))
            }
            Stated::Narrower => ValueHook::Closure(Arc::new(hook)),
        }
    }

    fn meaning_of(&self, stated: &[Tag], of_module: &[&str]) -> Stated {
        let has_collection = stated.iter().any(|tag| self.collection == Some(tag.as_str()));
        // In `["users", "settings"]`, the second tag is one more source of the list, and no part of the
        // users.
        let is_wide = |tag: &str| of_module.contains(&tag) || (has_collection && !tag.contains(':'));
        let meaning = |tag: &str| match tag {
            _ if shorthand::is_shorthand(tag) => self.meaning_of_shorthand(tag),
            _ if self.collection == Some(tag) || (self.is_list && is_wide(tag)) => Stated::Collection,
            _ if self.is_list || tag.strip_prefix(self.name).is_some_and(|id| id.starts_with(':')) => {
                Stated::Narrower
            }
            _ => Stated::Nothing,
        };
        stated.iter().map(Tag::as_str).map(meaning).max().unwrap_or(Stated::Nothing)
    }

    /// `user:*` narrows nothing. For users, it says that any row can enter.
    fn meaning_of_shorthand(&self, tag: &str) -> Stated {
        if shorthand::entity_of_any_row(tag) == Some(self.name) {
            Stated::Collection
        } else {
            Stated::Nothing
        }
    }

    /// The tags of a closure have their implied ones already, so they need no more.
    fn meaning_of_closure(&self, tags: &[Tag]) -> Stated {
        let meaning = |tag: &str| {
            if shorthand::is_shorthand(tag) { self.meaning_of_shorthand(tag) } else { Stated::Narrower }
        };
        tags.iter().map(Tag::as_str).map(meaning).max().unwrap_or(Stated::Nothing)
    }

    /// The rule: the tag of a row ends each list or `None` that the row could enter.
    fn tags_of_new_rows(&self, stated: Stated, has_gap: bool) -> Vec<Tag> {
        match stated {
            Stated::Nothing if has_gap => vec![tag_of_absence(Implied::of(self.name))],
            Stated::Nothing | Stated::Collection if has_gap || self.is_list => {
                Implied::of(self.name).map(Implied::tags_of_open_list).unwrap_or_default()
            }
            _ => Vec::new(),
        }
    }

    /// `None` if it must depend on every tag.
    pub(crate) fn tags_of_absence(&self, stated: &[Tag]) -> Option<Vec<Tag>> {
        let of_new_rows =
            Implied::of(self.name).map(|_| self.tags_of_new_rows(self.meaning_of(stated, &[]), true))?;
        Some(self.collection.map(Tag::from).into_iter().chain(of_new_rows).collect())
    }

    /// The write of another row changes a list or a `None`, but not one entity.
    fn tags_of(&self, value: &AnyValue) -> TagSet {
        let all = (self.tags)(value);
        match self.collection.and_then(tags_of_member) {
            Some(of_member) if (self.is_one)(value) => {
                let own = all.into_iter().filter(|tag| self.collection != Some(tag.as_str()));
                own.chain(of_member).fold(TagSet::new(), TagSet::tag)
            }
            _ => all,
        }
    }
}
