//! Which rows a function depends on: all that its type holds or names, unless it promises otherwise.

use std::ops::Range;

use super::call_site::CallSite;
use super::declared_tag::DeclaredTag;
use crate::base::sync::Arc;
use crate::entry::options::CacheOptions;
use crate::functions::entity::in_types::TypeEntities;
use crate::functions::entity::in_values::{Only, Stated};
use crate::key::tag::{Reserved, Tag, entities};
use crate::load::value_hook::ValueHook;

impl CallSite {
    /// The entities of its values. A generic function has none here.
    #[inline]
    pub(crate) fn type_entities(&self) -> &TypeEntities {
        self.type_entities.get_or_init(|| {
            Box::new(match self.entity() {
                Some(entity) => entity.entities(),
                None => TypeEntities::named_in(self.value_type().unwrap_or_default()),
            })
        })
    }

    pub(crate) fn only(&self) -> Option<Only> {
        self.facts.only.map(|count| if count == 0 { Only::Rows } else { Only::RowsAndTags })
    }

    /// Where the tags of `only` are among those of a call, and among the declared ones.
    fn positions_of_only(&self) -> Range<usize> {
        let start = usize::from(self.facts.block_tags);
        start..start + usize::from(self.facts.only.unwrap_or(0))
    }

    /// The tags of `only`.
    pub(in crate::functions) fn promised_tags(&self) -> Vec<DeclaredTag> {
        self.declared_tags()[self.positions_of_only()].to_vec()
    }

    /// The tags that the attribute itself takes from the arguments. Only these can declare a lookup by id.
    pub(crate) fn own_declared_tags(&self) -> Vec<DeclaredTag> {
        self.declared_tags()[self.positions_of_only().start..self.templates_without_result().len()].to_vec()
    }

    /// What a call with these tags says about its value.
    pub(crate) fn stated<'a>(&self, tags: &'a [Tag], of_type: &'static TypeEntities) -> Stated<'a> {
        Stated {
            tags,
            of_block: self.facts.block_tags.into(),
            of_module: self.module_tags(),
            has_closure: self.has_tag_closure(),
            only: self.only(),
            of_type,
        }
    }

    /// Beside another tag in `only`, `users` stands for a write of all users, and not for each user's write.
    #[inline]
    pub(crate) fn narrow_collections(&self, tags: &mut [Tag]) {
        if self.facts.only.is_none() {
            return;
        }
        let promised = tags.get_mut(self.positions_of_only()).unwrap_or_default();
        let is_collection = |tag: &Tag| entities::collection(tag.as_str()).is_some();
        if !promised.iter().all(is_collection) {
            for tag in promised.iter_mut().filter(|tag| is_collection(tag)) {
                *tag = Reserved::InnerRow.tag(tag.as_str());
            }
        }
    }

    /// The entities whose rows its type hides, and for which no tag of `only` stands. Such a tag stands for
    /// the post in a `Json<Post>`, but not for its author.
    pub(in crate::functions) fn unpromised_entities(&self, of_type: &TypeEntities) -> Vec<&'static str> {
        match self.only() {
            Some(Only::RowsAndTags) => of_type.hidden_inside().collect(),
            Some(Only::Rows) | None => of_type.hidden.clone(),
        }
    }

    /// Whether it has `only` and a closure, which may provide hidden rows with `entity_tags`.
    #[inline]
    pub(crate) fn may_provide_rows(&self) -> bool {
        self.facts.only.is_some() && self.has_tag_closure()
    }

    /// Applies `only` to the tags that the closure in `hook` returns.
    #[cold]
    pub(crate) fn narrowed(&self, hook: ValueHook, of_type: &TypeEntities) -> ValueHook {
        let unpromised = self.unpromised_entities(of_type);
        ValueHook::Closure(Arc::new(move |value, overrides| {
            *overrides = hook.call(value);
            overrides.narrow(&unpromised);
        }))
    }

    /// Adds the tags that stand for the rows which a value does not show, as in a `Page<User>`.
    #[inline]
    pub(crate) fn add_tags_of_type(&self, of_type: &TypeEntities, options: &mut CacheOptions) {
        if self.facts.only.is_some() {
            options.tags.extend(of_type.collections.iter().cloned());
        }
        if of_type.hidden.is_empty() || self.may_provide_rows() {
            return;
        }
        let of_any_row = match self.only() {
            Some(Only::RowsAndTags) => &of_type.any_hidden_inner_row,
            Some(Only::Rows) | None => &of_type.any_hidden_row,
        };
        options.tags.extend(of_any_row.iter().cloned());
    }
}
