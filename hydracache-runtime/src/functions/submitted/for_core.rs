//! What the core asks of an annotated function.

use super::{derives, invalidators, position_of};
use crate::base::sync::Arc;
use crate::cache::key_ops::Function;
use crate::entry::Entry;
use crate::entry::content::AsDebug;
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::descriptors::invalidator::Invalidator;
use crate::functions::descriptors::options::Timespan;
use crate::functions::descriptors::tag_template::placeholders;
use crate::functions::entity::value_view::ValueView;
use crate::key::tag::Tag;

impl Function for CallSite {
    fn namespace_name(&self) -> &str {
        self.escaped_namespace()
    }

    fn name(&self) -> &str {
        self.facts.name
    }

    fn tags_of_absence(&self, of_error: Option<&[Tag]>, is_bare: bool) -> Option<Vec<Tag>> {
        // A closure could have given the missing row any tag.
        if self.has_tag_closure() {
            return None;
        }
        match (of_error, self.entity()) {
            (Some(tags), _) => Some(tags.to_vec()),
            (None, Some(entity)) => Some(entity.tags_of_absence(self.type_entities(), self.only(), is_bare)),
            // Like a `None`, a missing key has only the tags from its arguments.
            (None, None) if self.has_tags_of_value() && !is_bare => Some(Vec::new()),
            (None, None) => None,
        }
    }

    fn tags_of_any_row(&self) -> Vec<Tag> {
        // Behind a pointer, so that a program without entities lacks that code.
        self.entity().map_or_default(|entity| (entity.any_rows)(entity))
    }

    fn check_rows(&self, entry: &Arc<Entry>) {
        // Each descriptor points to the same check, so that a program without entities does not link it.
        if let Some(any) = derives().next()
            && let Some(position) = position_of(self)
        {
            (any.check_value)(position, entry);
        }
    }

    fn is_lazy(&self) -> bool {
        self.facts.is_lazy
    }

    fn has_tags_of_value(&self) -> bool {
        Self::has_tags_of_value(self)
    }

    fn has_ttl_of_value(&self) -> bool {
        self.time_to_live() == Timespan::OfValue
    }

    fn is_audited(&self) -> bool {
        self.facts.is_audited
    }

    fn value_as_debug(&self) -> Option<AsDebug> {
        match self.facts.view? {
            ValueView::Printed(as_debug) | ValueView::PrintedWithSerde(as_debug) => Some(as_debug),
            ValueView::Serialized(_) => None,
        }
    }

    fn has_serialize(&self) -> bool {
        matches!(self.facts.view, Some(ValueView::PrintedWithSerde(_)))
    }

    fn says_memory_only(&self) -> bool {
        self.facts.memory_only
    }

    fn has_batch(&self) -> bool {
        self.facts.has_batch
    }

    fn takes_connection(&self) -> bool {
        self.facts.takes_connection
    }

    fn accepts_lost_loads(&self) -> bool {
        self.facts.accepts_lost_loads
    }

    fn is_named_by_a_write(&self) -> bool {
        inventory::iter::<Invalidator>.into_iter().any(|write| write.links_by_target(self).next().is_some())
    }

    fn invalidating_attribute(&self) -> String {
        let owner = self.owner().map_or_else(String::new, |owner| format!("{owner}::"));
        let mut arguments = arguments_in_key(self);
        if self.facts.needs_instance {
            arguments.insert(0, "self");
        }
        format!("#[invalidates({owner}{}({}))]", self.function(), arguments.join(", "))
    }

    fn write_at(&self, place: &std::panic::Location<'_>) -> Option<&str> {
        let writer = invalidators()
            .into_iter()
            .find(|writer| writer.file() == place.file() && writer.line() == place.line());
        writer.map(Invalidator::function)
    }
}

/// The arguments of a function that a placeholder of its key names, such as `user` in `{user.id}`.
pub(crate) fn arguments_in_key(site: &CallSite) -> Vec<&'static str> {
    let placeholders = placeholders(site.key_template());
    let words: Vec<_> =
        placeholders.flat_map(|part| part.split(|c: char| !c.is_alphanumeric() && c != '_')).collect();
    site.facts.arguments.iter().copied().filter(|name| words.contains(name)).collect()
}
