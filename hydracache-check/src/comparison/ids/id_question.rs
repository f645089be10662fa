//! Proves on each run that a write's tag has the right id.

use super::row_tags;
use super::selection::{Ids, Selection};
use super::template::Template;
use crate::comparison::absences;
use crate::comparison::certainty::Certainty;
use crate::comparison::concern::{Concern, may_add_row};
use crate::model::bindings::Value;
use crate::model::effects::{Kind, Use};
use crate::program::{Invalidations, Program, Read, SchemaTag};
use crate::source::FunctionId;

/// The question whether one of a function's tags has the right id for a change and a use.
pub(crate) struct IdQuestion<'a> {
    pub(crate) program: &'a Program<'a>,
    pub(crate) concern: &'a Concern<'a>,
    pub(crate) function: FunctionId,
    /// The invalidations of the function, or of a helper, that have the tag.
    pub(crate) write: &'a Invalidations,
    pub(crate) tag: Template<'a>,
    pub(crate) used: &'a Use,
}

impl IdQuestion<'_> {
    /// For an exact tag that is named after the schema.
    pub(crate) fn is_proved(&self) -> bool {
        let of_read = self.tags_of_read();
        let declared = self.owner().tags();
        let has_id = |id: &str| declared.contains(&Some(&format!("{}{id}", self.tag.before)));
        // Every id invalidates a wildcard, but no id invalidates `?`. A read with neither, and without a
        // matching template, gets its tag from an entity.
        if has_id("*") || (of_read.is_empty() && !has_id("?")) {
            return true;
        }
        let read = self.concern.read;
        let trusts = self.concern.certainty == Certainty::Sure;
        let is_selected = Selection::all_of(self.program, read, self.used).iter().any(|selection| {
            self.tag.before.ends_with(':')
                && self.program.schema_tags.means(self.tag.before, selection.table, selection.column)
                && of_read.iter().any(|tag| tag.refers_to(&selection.argument))
                && (trusts || !selection.may_be_widened)
                && self.has_ids_for(selection)
        });
        is_selected || ((trusts || !self.program.reads[&read].has_unknown_part) && self.covers_rows())
    }

    /// For a tag by hand: whether the read has it only from the rows in its value, although the change may
    /// bring in another row.
    pub(crate) fn misses_new_rows(&self) -> bool {
        let read = self.owner();
        let name = self.tag.before.trim_end_matches(':');
        let of_read = self.tags_of_read();
        let has_other_way = read.links.contains_rows_of(name)
            || read.tags().contains(&Some(&format!("{}*", self.tag.before)))
            || of_read.iter().any(|tag| !tag.is_from_value_of(self.program, self.concern.owner));
        let reaches_further = match &self.used.rows {
            Some(returned) => row_tags::may_bring_in_row(&self.concern.change, returned),
            None => may_add_row(&self.concern.change, self.used),
        };
        !of_read.is_empty() && !has_other_way && reaches_further
    }

    /// Whether both sides have all that [`row_tags::link`] asks for.
    fn covers_rows(&self) -> bool {
        let Some(link) = row_tags::link(self.program, self.concern, self.used, self.function) else {
            return false;
        };
        let of_read = self.program.reads[&self.concern.read].tags();
        let is_declared = |wanted: &String| of_read.iter().flatten().any(|own| self.is_same_tag(own, wanted));
        let is_invalidated =
            |wanted: &String| self.write.tags.iter().any(|own| self.is_same_tag(own, wanted));
        let has_ids = if self.is_own() {
            link.tags.of_write.iter().all(is_invalidated)
        } else {
            // A helper has other names for the ids, and covers only a change that needs no further tag.
            let is_alike =
                |wanted: &String| Template::of(wanted).is_some_and(|wanted| wanted.is_like(self.tag));
            link.tags.of_write.iter().all(is_alike) && self.helper_may_get(Some(link.row_ids))
        };
        has_ids && link.tags.of_read.iter().all(is_declared)
    }

    /// `own` may have a former name of the table or the column.
    fn is_same_tag(&self, own: &str, wanted: &str) -> bool {
        let tags = &self.program.schema_tags;
        let (Some(parsed), Some(SchemaTag { column: Some(column), id, .. })) =
            (tags.parse(own), tags.parse(wanted))
        else {
            return false;
        };
        let bare = |id: Option<&str>| id.map(|id| id.replace("r#", ""));
        bare(parsed.id) == bare(id) && tags.means(own, &self.used.table, column)
    }

    fn has_ids_for(&self, selection: &Selection) -> bool {
        let of_write = self.tags_of_write();
        let is_there = |id: &Value| of_write.iter().any(|tag| tag.refers_to(id));
        let ids = || selection.ids_in(self.program, self.function, &self.concern.change);
        if !self.is_own() {
            return self.helper_may_get(ids());
        }
        // The fix mode writes no method and no other loop. Their author knows more than the check.
        let could_be_written = self.is_own_argument(self.tag) || self.tag.is_result();
        !could_be_written
            || self.covers_renamed_key(selection.column, |id| selection.is_spelled_like(id) && is_there(id))
            || ids().is_some_and(|ids| ids.iter().all(is_there) && self.covers_lost_id(selection, &ids))
    }

    /// Code that the check has not seen may ensure that the helper's argument equals the id.
    fn helper_may_get(&self, ids: Option<Ids>) -> bool {
        self.concern.certainty == Certainty::Sure
            || ids.is_some_and(|ids| ids.iter().all(|id| self.helper_gets(id)))
    }

    /// Whether invalidating the old value is enough for a change of a unique column. It is, unless a read has
    /// cached that no row has the new value.
    pub(crate) fn covers_renamed_key(&self, column: &str, has_tag: impl Fn(&Value) -> bool) -> bool {
        let Concern { read, ref change, certainty, .. } = *self.concern;
        let is_renamed = matches!(&change.kind, Kind::Update(set) if set.contains(column));
        let table = self.program.schema.tables.get(&self.used.table);
        let is_unique = table.is_some_and(|table| table.is_unique(column, &self.used.selectors));
        let old = || self.program.values_in(self.function, change.before.get(column)?);
        is_renamed
            && is_unique
            && old().is_some_and(|old| old.iter().all(has_tag))
            && !certainty.counts(absences::of(self.program, read, self.used))
    }

    fn covers_lost_id(&self, selection: &Selection, ids: &Ids) -> bool {
        let is_new_key =
            ids.iter().filter(|id| id.is_result()).all(|id| self.is_new_key(selection.column, id));
        !selection.needs_tag_for_lost_id(self.program, self.concern, ids)
            || (is_new_key && self.owner().has_tags_by_hand)
            || self.owner().tags().contains(&Some(&format!("{}?", self.tag.before)))
    }

    /// Whether the id is the key that an insert returns, and not a column of a row that has existed before.
    fn is_new_key(&self, column: &str, id: &Value) -> bool {
        let change = &self.concern.change;
        let inserted = change.after.get(column).filter(|_| change.kind == Kind::Insert);
        let values = inserted.and_then(|binding| self.program.values_in(self.function, binding));
        values.is_some_and(|values| values.contains(id))
    }

    /// The cached function that has the read's tags.
    pub(crate) fn owner(&self) -> &Read<'_> {
        &self.program.reads[&self.concern.owner]
    }

    /// The read's tags that are like this one.
    pub(crate) fn tags_of_read(&self) -> Vec<Template<'_>> {
        let tags = self.owner().tags().into_iter().flatten();
        tags.filter_map(Template::of).filter(|tag| self.tag.is_like(*tag)).collect()
    }

    /// The write's tags that are like this one, including itself.
    pub(crate) fn tags_of_write(&self) -> Vec<Template<'_>> {
        let tags = self.write.tags.iter().filter_map(|tag| Template::of(tag));
        tags.filter(|tag| self.tag.is_like(*tag)).collect()
    }

    /// Whether the function itself has the tag, with one of its arguments.
    pub(crate) fn is_own_argument(&self, tag: Template) -> bool {
        self.is_own() && tag.is_argument_of(&self.program.source.functions[self.function])
    }

    fn is_own(&self) -> bool {
        self.program.is_own(self.function, self.write)
    }
}
