//! Decides whether the invalidations of one function reach a read, for one change.

use hydracache_runtime::check_support::Row;

use super::certainty::Certainty;
use super::concern::Concern;
use super::ids::id_question::IdQuestion;
use super::ids::template::Template;
use super::ids::wrong_ids::OtherId;
use crate::model::effects::Use;
use crate::program::{Invalidations, Moment, Program, Read};
use crate::source::FunctionId;

impl<'a> Concern<'a> {
    pub(super) fn is_covered_by(&self, program: &Program<'a>, function: FunctionId, moment: Moment) -> bool {
        // A loader that writes, as in "find or create", returns what it has written. The fix mode asks.
        (function == self.read && !matches!(moment, Moment::InTask(_)))
            || self.uses.iter().all(|used| {
                let mut writes = program.invalidations_at(function, moment);
                writes.any(|write| Cover { program, concern: self, function, write, used }.holds())
            })
    }

    /// The tags by hand that would cover the change, if they had the right id.
    pub(crate) fn wrong_ids(&self, program: &Program<'a>, function: FunctionId) -> Vec<OtherId> {
        let Some(write) = program.attributes.writes.get(&function) else { return Vec::new() };
        let read = &program.reads[&self.owner];
        let mut wrong = Vec::new();
        for tag in write.tags.iter().filter(|tag| read.links.is_invalidated_by(tag, self.row_for(read))) {
            let covers = self.uses.iter().map(|used| Cover { program, concern: self, function, write, used });
            let ids = covers.filter_map(|cover| cover.id_question(tag)?.other_id());
            wrong.extend(ids.filter(|other| !other.may_be_equal));
        }
        wrong
    }
}

/// The question whether a function's invalidations, or those of one helper, cover a change for one use.
#[derive(Clone, Copy)]
struct Cover<'a> {
    program: &'a Program<'a>,
    concern: &'a Concern<'a>,
    function: FunctionId,
    write: &'a Invalidations,
    used: &'a Use,
}

impl<'a> Cover<'a> {
    fn holds(self) -> bool {
        let Self { program, concern, write, .. } = self;
        // A possible use may be that of a cached callee which the cache does not follow.
        let counts = |id: &&FunctionId| concern.certainty != Certainty::Possible || self.is_own(**id);
        program.reads[&concern.read].follows.iter().filter(counts).any(|&carrier| {
            let cached = &program.reads[&carrier];
            let row = concern.row_for(cached);
            is_trusted_to_reach(program, write, cached)
                // Its tags may be those of the read's other variant.
                || (write.is_variant && program.has_variant_with_other_tags(carrier))
                || write.functions.contains(&carrier)
                || write.attributes.iter().any(|attribute| cached.links.is_target_of(attribute))
                || write.tags.iter().any(|tag| {
                    cached.is_invalidated_by(tag, row, &program.schema_tags) && self.tag_counts(tag, carrier)
                })
        })
    }

    fn is_own(self, carrier: FunctionId) -> bool {
        carrier == self.concern.read || carrier == self.concern.owner
    }

    /// Whether a tag of the write that matches `carrier`, the read or a cached callee, covers this use.
    fn tag_counts(self, tag: &'a str, carrier: FunctionId) -> bool {
        let is_own = self.is_own(carrier);
        if is_own && self.wildcard_misses_new_rows(tag) {
            return false;
        }
        let is_by_hand = self.is_by_hand(tag);
        let Some(question) = self.id_question(tag) else {
            // The read may call the other function in only one branch. So the fix mode gives each its own
            // tags.
            return is_own || is_by_hand || self.program.reads[&self.concern.owner].has_tags_by_hand;
        };
        if !is_by_hand {
            return is_own && question.is_proved();
        }
        if is_own && question.misses_new_rows() {
            return false;
        }
        match question.other_id() {
            Some(other) if is_own && other.may_be_equal => {
                self.program.unproved_ids.borrow_mut().insert((self.function, other.tag, other.bound));
                true
            }
            Some(_) => !is_own,
            None => true,
        }
    }

    /// Whether the write has a tag such as `post:*`, and the read has such tags only from the rows in its
    /// value. An empty list has none of them.
    fn wildcard_misses_new_rows(self, tag: &str) -> bool {
        let Some(start) = tag.strip_suffix('*').filter(|start| start.ends_with(':')) else { return false };
        let read = &self.program.reads[&self.concern.owner];
        // The tag also means the collection, which an empty list may have.
        let entities = self.program.attributes.entities.iter();
        let mut collections = entities
            .filter(|entity| start.strip_suffix(':') == Some(entity.entity()))
            .filter_map(|entity| entity.collection());
        if collections.any(|all| read.links.is_invalidated_by(all, Row::New)) {
            return false;
        }
        let reached: Vec<_> =
            read.tags().into_iter().flatten().filter(|own| own.starts_with(start)).collect();
        let misses = |own| self.id_question(own).is_some_and(|question| question.misses_new_rows());
        !reached.is_empty() && reached.into_iter().all(misses)
    }

    /// A tag by hand may have a column's former name by coincidence.
    fn is_by_hand(self, tag: &str) -> bool {
        let Self { program, concern, used, .. } = self;
        let tags = &program.schema_tags;
        let means_selector = || used.selectors.iter().any(|column| tags.means(tag, &used.table, column));
        tags.parse(tag).is_none()
            || (tags.has_former_name(tag) && (concern.certainty == Certainty::Sure || !means_selector()))
    }

    /// `None` if the tag does not have one placeholder.
    fn id_question(self, tag: &'a str) -> Option<IdQuestion<'a>> {
        let Self { program, concern, function, write, used } = self;
        Some(IdQuestion { program, concern, function, write, tag: Template::of(tag)?, used })
    }
}

/// A computed tag is a tag by hand. It needs such a tag on the read, or one from an entity.
fn is_trusted_to_reach(program: &Program, write: &Invalidations, cached: &Read) -> bool {
    if !write.is_trusted_for_tag() {
        return write.trusted.is_some();
    }
    cached.has_tags_by_hand
        || cached.links.entity().is_some()
        || cached.site.value_type().is_none()
        || program.attributes.entities.iter().any(|entity| cached.links.contains_rows_of(entity.entity()))
}
