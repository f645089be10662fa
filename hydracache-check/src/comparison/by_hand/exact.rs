//! The advice with ids. Bindings say which column a tag stands for, and which argument the write has for it.

use std::collections::BTreeSet;

use hydracache_runtime::check_support::Row;

use super::{Choice, Fix};
use crate::comparison::Gap;
use crate::comparison::ids::row_tags;
use crate::comparison::ids::selection::Selection;
use crate::comparison::ids::template::Template;
use crate::comparison::ids::wrong_ids::id_column;
use crate::model::bindings::{Binding, Value};
use crate::model::effects::{ALL, Kind, Use};

/// How an id begins that the user must fill in.
pub(crate) const UNKNOWN_ID: &str = "<the row's ";

/// One of the values that a column has in a changed row.
#[derive(Clone, Copy)]
enum Version {
    /// The change does not set the column, or inserts the row.
    Only,
    Old,
    New,
}

impl Choice<'_> {
    pub(super) fn exact(&self) -> Option<Vec<String>> {
        if let Some(tags) = self.corrected_tags().or_else(|| self.tags_of_returned_rows()) {
            return Some(tags);
        }
        // A list with a limit also depends on rows that it does not contain, so its own tag is the safer one.
        if self.read.links.is_list() {
            self.tags_of_arguments().or_else(|| self.tags_of_row())
        } else {
            self.tags_of_row().or_else(|| self.tags_of_arguments())
        }
    }

    pub(super) fn namesake(&self) -> Option<Fix> {
        let Gap { write, responsible, obstacle: None, .. } = *self.gap else { return None };
        // The `id` of `rename_brand(id)` is that of a brand, whatever the read means by `id`.
        let mut keys = BTreeSet::new();
        for change in self.program.effects[write].statements.iter().flat_map(|own| &own.changes) {
            let key = self.program.schema.key_of(&change.table);
            let binding = key.and_then(|key| change.before.get(key).or(change.after.get(key)));
            keys.extend(binding.and_then(|own| self.program.ids_in(responsible, &[own])).unwrap_or_default());
        }
        let function = &self.program.source.functions[responsible];
        let template = self.tags.iter().filter_map(|tag| Template::of(tag)).find(|own| {
            own.path().count() == 1
                && own.is_argument_of(function)
                && !keys.iter().any(|key| own.refers_to(key))
        })?;
        Some(Fix::Namesake { tag: template.with(template.placeholder), argument: template.path().collect() })
    }

    /// The write's own tags with the right id, if only that was wrong.
    fn corrected_tags(&self) -> Option<Vec<String>> {
        let wrong = self.gap.concern.wrong_ids(self.program, self.gap.responsible);
        if wrong.is_empty() || self.gap.concern.uses.len() > 1 || self.gap.obstacle.is_some() {
            return None;
        }
        wrong.iter().map(|other| Some(Template::of(&other.tag)?.with(&other.bound))).collect()
    }

    /// The read's tag from its rows, if that alone covers the change.
    fn tags_of_returned_rows(&self) -> Option<Vec<String>> {
        let Gap { concern, responsible, obstacle: None, .. } = self.gap else { return None };
        let mut tags = Vec::new();
        for used in &concern.uses {
            let (_, key) = row_tags::key_of(self.program, concern.read, used)?;
            let link = row_tags::link(self.program, concern, used, *responsible)?;
            let mut templates = self.tags.iter().filter_map(|tag| Template::of(tag));
            let template = templates.find(|template| template.refers_to(&key))?;
            if link.tags.of_read.len() > 1 {
                return None;
            }
            tags.extend(link.row_ids.iter().map(|id| template.with(&id.placeholder())));
        }
        Some(tags)
    }

    /// `user:{id}`, if the read contains the row or depends on any row.
    fn tags_of_row(&self) -> Option<Vec<String>> {
        // The write does not know which rows its cascade changes.
        if self.gap.concern.change.cascade_of.is_some() {
            return None;
        }
        let mut wildcards = self.tags.iter().filter_map(|tag| tag.strip_suffix(":*"));
        let entity =
            wildcards.find(|name| self.is_name_of_table(name)).or_else(|| self.contained_entity())?;
        let [key] = &self.program.schema.tables.get(self.table)?.key[..] else { return None };
        let tag = format!("{entity}:{{}}");
        if !self.read.links.is_invalidated_by(&tag, self.row) {
            return None;
        }
        let template = Template::of(&tag)?;
        // An entity's id need not be the table's key.
        Some(match id_column(self.program, entity, self.table) {
            Some(column) => self.tags_for(template, column, Version::Only, |_| true),
            None => {
                self.tags_for(template, key, Version::Only, |_| !self.read.links.contains_rows_of(entity))
            }
        })
    }

    /// For each use, the read's tag whose placeholder is the value of one of the row's columns.
    fn tags_of_arguments(&self) -> Option<Vec<String>> {
        let mut tags = Vec::new();
        for used in &self.gap.concern.uses {
            let selections = Selection::all_of(self.program, self.gap.concern.read, used);
            let templates = self.tags.iter().filter_map(|tag| Template::of(tag));
            let mut templates =
                templates.filter(|template| !template.is_from_value_of(self.program, self.id));
            let (template, column, selection) = templates.find_map(|template| {
                match selections.iter().find(|selection| template.refers_to(&selection.argument)) {
                    Some(selection) => Some((template, selection.column, Some(selection))),
                    None => Some((template, self.only_selector(used, template)?, None)),
                }
            })?;
            let fits = |id: &Value| selection.is_some_and(|selection| selection.is_spelled_like(id));
            for &version in self.versions_of(column)? {
                tags.extend(self.tags_for(template, column, version, fits));
            }
        }
        Some(tags)
    }

    /// For a read without bindings, as with an ORM: the one parameter of its only query must come from its
    /// only argument.
    fn only_selector<'u>(&self, used: &'u Use, template: Template) -> Option<&'u str> {
        let statements = self.read.body.iter().flat_map(|&id| &self.program.effects[id].statements);
        let is_only = statements.count() == 1
            && self.read.follows.len() == 1
            && self.read.uses.iter().all(|other| other.selectors.len() <= 1)
            && self.read.site.key_template() == format!("{{{}}}", template.placeholder);
        used.selectors.first().filter(|_| is_only).map(String::as_str)
    }

    /// The tags with the write's own ids. Otherwise one with a placeholder that does not compile, so that
    /// nobody can paste it as it is.
    fn tags_for(
        &self,
        template: Template,
        column: &str,
        version: Version,
        fits: impl Fn(&Value) -> bool,
    ) -> Vec<String> {
        match self.ids_of(column, version) {
            Some(ids) if ids.iter().all(fits) => {
                ids.iter().map(|id| template.with(&id.placeholder())).collect()
            }
            _ => {
                let which = match version {
                    Version::Only => "",
                    Version::Old => "old ",
                    Version::New => "new ",
                };
                vec![template.with(&format!("{UNKNOWN_ID}{which}{column}>"))]
            }
        }
    }

    fn ids_of(&self, column: &str, version: Version) -> Option<BTreeSet<Value>> {
        let change = &self.gap.concern.change;
        let bindings: Vec<&Binding> = match version {
            // The tag then goes to some other function, which has other arguments.
            _ if self.gap.obstacle.is_some() => return None,
            Version::Only => change.bindings_of(column)?,
            Version::Old => vec![change.before.get(column)?],
            Version::New => vec![change.after.get(column)?],
        };
        self.program.ids_in(self.gap.responsible, &bindings)
    }

    /// Which values of the column the write must invalidate. `None` if it cannot know them.
    fn versions_of(&self, column: &str) -> Option<&'static [Version]> {
        let change = &self.gap.concern.change;
        let table = self.program.schema.tables.get(self.table);
        let is_key = table.is_some_and(|table| table.key == [column]);
        let is_set = matches!(&change.kind, Kind::Update(set) if set.contains(column) || (set.contains(ALL) && !is_key));
        if let Some(parent) = &change.cascade_of {
            let is_known = self.changes_directly(parent)
                && table?.references.iter().any(|to| to.parent == *parent && to.columns == [column]);
            return is_known.then_some(if is_set { &[Version::Old] } else { &[Version::Only] });
        }
        let covers_old =
            self.tags_of_write().any(|tag| self.read.links.is_invalidated_by(tag, Row::Contained));
        Some(match (is_set, covers_old) {
            (false, _) => &[Version::Only],
            (true, true) => &[Version::New],
            (true, false) => &[Version::Old, Version::New],
        })
    }

    /// The write knows the ids of its own rows, but not those in the middle of a cascade.
    fn changes_directly(&self, table: &str) -> bool {
        let mut changes = self.gap.changes_of_statement(self.program);
        changes.any(|change| change.table == table && change.cascade_of.is_none())
    }
}
