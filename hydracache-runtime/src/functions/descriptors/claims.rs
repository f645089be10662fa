//! Which rows a function depends on: all that its type holds or names, unless it claims otherwise.

use std::ops::Range;

use super::call_site::CallSite;
use super::declared_tag::DeclaredTag;
use crate::entry::options::CacheOptions;
use crate::functions::entity::in_types::TypeEntities;
use crate::functions::entity::in_values::{Only, Stated};
use crate::key::tag::{Reserved, Tag, entities};

/// Which writes invalidate a value for the rows that its type hides.
#[derive(Clone, Copy)]
pub(in crate::functions) enum HiddenRows {
    /// Any write of their entities.
    Open,
    /// The tags of `only` stand for the post in a `Json<Post>`, but not for its author.
    OuterClaimed,
    /// A closure returns their tags.
    Provided,
}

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
    pub(in crate::functions) fn claimed_tags(&self) -> Vec<DeclaredTag> {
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
        let claimed = tags.get_mut(self.positions_of_only()).unwrap_or_default();
        let is_collection = |tag: &Tag| entities::collection(tag.as_str()).is_some();
        if !claimed.iter().all(is_collection) {
            for tag in claimed.iter_mut().filter(|tag| is_collection(tag)) {
                *tag = Reserved::InnerRow.tag(tag.as_str());
            }
        }
    }

    /// What its `only` means for the rows that its type hides.
    pub(in crate::functions) fn claim_of_hidden_rows(&self) -> HiddenRows {
        match self.only() {
            Some(_) if self.has_tag_closure() => HiddenRows::Provided,
            Some(Only::RowsAndTags) => HiddenRows::OuterClaimed,
            // With `only = []`, no tag at all would stand for them.
            Some(Only::Rows) | None => HiddenRows::Open,
        }
    }

    /// Adds the tags that stand for the rows which a value does not show, as in a `Page<User>`.
    #[inline]
    pub(crate) fn add_tags_of_type(&self, of_type: &TypeEntities, options: &mut CacheOptions) {
        if self.facts.only.is_some() {
            options.tags.extend(of_type.collections.iter().cloned());
        }
        if of_type.hidden.is_empty() {
            return;
        }
        let of_any_row = match self.claim_of_hidden_rows() {
            HiddenRows::Open => &of_type.any_hidden_row[..],
            HiddenRows::OuterClaimed => &of_type.any_hidden_inner_row,
            HiddenRows::Provided => &[],
        };
        options.tags.extend(of_any_row.iter().cloned());
    }
}
