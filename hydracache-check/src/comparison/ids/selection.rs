//! Chooses the ids of an exact tag, such as `posts.topic_id:{topic}`.

use std::collections::BTreeSet;

use super::template::Template;
use crate::comparison::concern::Concern;
use crate::comparison::lookups::absence_of;
use crate::model::bindings::{Binding, Conversion, Id, Type, Value};
use crate::model::effects::{Change, Kind, Use};
use crate::program::{Program, column_tag};
use crate::source::FunctionId;

/// The ids of the changed rows in one column.
pub(crate) type Ids = BTreeSet<Value>;

/// A column that must equal one argument of a cached function.
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(crate) struct Selection<'a> {
    pub(crate) table: &'a str,
    pub(crate) column: &'a str,
    pub(crate) argument: Value,
    /// Whether the argument can be the id in an exact tag.
    is_exact: bool,
    /// Whether the use finds at most one row, by its key.
    pub(crate) by_key: bool,
    /// See [`Binding::is_lenient`].
    pub(crate) is_lenient: bool,
    /// A helper's SQL fragment may add an `or` to its filter, because Diesel puts no parentheses around it.
    pub(crate) may_be_widened: bool,
}

impl<'a> Selection<'a> {
    /// Those of a use of `read`, with the arguments of the function that owns its entries.
    pub(crate) fn all_of(program: &Program<'a>, read: FunctionId, used: &'a Use) -> Vec<Self> {
        let owner = program.owner_of_entries(read);
        if owner != read {
            return Self::of_single_read(program, owner, used);
        }
        let mut selections = Vec::new();
        for (column, binding) in &used.bindings {
            let Some(values) = program.values_in(read, binding) else { continue };
            if let (Some(argument), 1) = (values.first(), values.len())
                && !argument.is_in_list()
                && program.schema.has_column(&used.table, column)
            {
                selections.push(Self {
                    table: &used.table,
                    column,
                    argument: argument.clone(),
                    is_exact: binding.is_exact && argument.of_type.id().is_some(),
                    by_key: used.by_key,
                    is_lenient: binding.is_lenient || argument.conversion.is_some(),
                    may_be_widened: binding.is_lenient && program.reads[&read].has_loose_fragment,
                });
            }
        }
        selections
    }

    /// A bulk read with `id = any($1)` loads the entries of a single read with `id = $1`.
    fn of_single_read(program: &Program<'a>, single: FunctionId, in_bulk: &Use) -> Vec<Self> {
        let mut uses = program.reads[&single].uses.iter().filter(|used| used.table == in_bulk.table);
        let (Some(used), None, true) = (uses.next(), uses.next(), program.owner_of_entries(single) == single)
        else {
            return Vec::new();
        };
        let mut selections = Self::all_of(program, single, used);
        selections.retain(|selection| in_bulk.selectors.contains(selection.column));
        selections
    }

    /// The one for the exact tag. Each further tag would also bring the read the writes for other entries.
    pub(crate) fn best_of(program: &Program<'a>, read: FunctionId, used: &'a Use) -> Option<Self> {
        let owner = &program.reads[&program.owner_of_entries(read)];
        let tags = owner.tags();
        let table = program.schema.tables.get(&used.table)?;
        let mut selections = Self::all_of(program, read, used);
        selections.retain(|selection| {
            selection.fits_into_tag(owner.site.key_template())
                && !selection.may_be_widened
                && program.keeper_of_secret(selection.table, selection.column).is_none()
        });
        selections.into_iter().min_by_key(|selection| {
            let is_new = !tags.contains(&Some(&selection.tag_for(&selection.argument)));
            // The end of the key is best. Its start is worse than any other column, because that is often a
            // tenant.
            let from_end = table.key.iter().rev().position(|column| column == selection.column);
            // Such a string is often a state or a kind, which many rows share.
            let is_word = selection.is_word(program);
            let is_shared = is_word && !table.is_unique(selection.column, &used.selectors);
            (is_new, is_word, is_shared, from_end.map_or(1, |position| 2 * position))
        })
    }

    /// Whether it is a string in a column that is no primary or foreign key.
    fn is_word(&self, program: &Program) -> bool {
        let is_in_key =
            program.schema.tables.get(self.table).is_some_and(|table| table.is_in_key(self.column));
        self.argument.of_type.id() == Some(Id::Text) && !is_in_key
    }

    /// What is in the key implements `KeySegment`, and a reload in the background still has it.
    fn fits_into_tag(&self, key_template: &str) -> bool {
        let Value { path, of_type, conversion, .. } = &self.argument;
        // A struct in the key does not show that the `uuid` feature is on.
        let is_uuid = matches!(of_type, Type::Id(Id::Uuid) | Type::Optional(Id::Uuid))
            || *conversion == Some(Conversion::UuidToText);
        let shortest = if is_uuid { path.len() } else { 1 };
        self.is_exact && self.argument.is_in_key(key_template, shortest) && is_plain_name(self.column)
    }

    /// What `write` has for each value of the column in the changed rows. `None` if one is unknown, or may
    /// give another tag than the read's argument.
    pub(crate) fn ids_in(&self, program: &Program, write: FunctionId, change: &Change) -> Option<Ids> {
        let column = Column { program, write, change, name: self.column, like: &self.argument };
        match change.kind {
            _ if !self.is_exact => None,
            Kind::Insert => column.new_ids(),
            Kind::Update(_) | Kind::Delete => Some(&column.old_ids()? | &column.new_ids()?),
        }
    }

    pub(crate) fn is_spelled_like(&self, id: &Value) -> bool {
        self.is_exact && id.of_type.is_spelled_like(&self.argument.of_type)
    }

    pub(crate) fn coarse_tag(&self) -> String {
        column_tag(self.table, self.column)
    }

    /// Whether the read needs `posts.id:?`. A write that fails or is cancelled may still commit. It then has
    /// no id for `posts.id:{result}`, and invalidates this tag instead.
    pub(crate) fn needs_tag_for_lost_id(&self, program: &Program, concern: &Concern, ids: &Ids) -> bool {
        let is_insert_by_key = self.by_key && concern.change.kind == Kind::Insert;
        let is_unaffected = is_insert_by_key && !concern.certainty.counts(absence_of(program, concern.read));
        ids.iter().any(Value::is_result) && !is_unaffected
    }

    pub(crate) fn tag_for(&self, id: &Value) -> String {
        format!("{}:{{{}}}", self.coarse_tag(), id.placeholder())
    }
}

pub(crate) fn is_plain_name(column: &str) -> bool {
    column.chars().all(|letter| letter.is_alphanumeric() || letter == '_')
}

/// One column of a change's rows, as a function that runs the change knows it.
pub(crate) struct Column<'c, 'a> {
    pub(crate) program: &'c Program<'a>,
    pub(crate) write: FunctionId,
    pub(crate) change: &'c Change,
    pub(crate) name: &'c str,
    /// The id in the read's tag.
    pub(crate) like: &'c Value,
}

impl Column<'_, '_> {
    /// A result has only the new value of a column that the change sets.
    pub(crate) fn old_ids(&self) -> Option<Ids> {
        let returned = self.change.returned.get(self.name).filter(|_| !self.change.sets(self.name));
        self.ids_of(self.change.before.get(self.name)).or_else(|| self.ids_of(returned))
    }

    pub(crate) fn new_ids(&self) -> Option<Ids> {
        if !self.change.sets(self.name) {
            return self.old_ids();
        }
        self.ids_of(self.change.after.get(self.name))
            .or_else(|| self.ids_of(self.change.returned.get(self.name)))
    }

    fn ids_of(&self, binding: Option<&Binding>) -> Option<Ids> {
        let ids = self.program.ids_in(self.write, &[binding?])?;
        // In the registry, the tag in a loop would look like one with that argument.
        let function = &self.program.source.functions[self.write];
        let has_each = || Template::of("{each}").is_some_and(|each| each.is_argument_of(function));
        let is_ambiguous = ids.iter().any(Value::is_in_list) && has_each();
        let fit = ids.iter().all(|id| id.of_type.is_spelled_like(&self.like.of_type));
        (fit && !is_ambiguous).then_some(ids)
    }
}
