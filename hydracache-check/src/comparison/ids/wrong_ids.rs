//! Finds a tag by hand that has another argument than its statement binds.
//!
//! Its author may know more than the check. So the id is wrong only if the tag has no other way to the read.

use hydracache_runtime::check_support::Row;
use syn::{BinOp, Expr};

use super::id_question::IdQuestion;
use super::selection::Selection;
use super::template::Template;
use crate::model::bindings::{Arguments, Binding, Value};
use crate::program::Program;
use crate::source::{Function, FunctionId, Macros, Node, Searchable, last_word, macro_contents, reachable};

/// The argument that a tag should have.
pub(crate) struct OtherId {
    pub(crate) tag: String,
    pub(crate) bound: String,
    /// Both have the same name, the function compares them, or a binding is lenient.
    pub(crate) may_be_equal: bool,
}

impl IdQuestion<'_> {
    pub(crate) fn other_id(&self) -> Option<OtherId> {
        let of_write = self.tags_of_write();
        if !of_write.iter().all(|tag| self.is_own_argument(*tag)) {
            return None;
        }
        let mut missing = Vec::new();
        let selections = Selection::all_of(self.program, self.concern.read, self.used);
        let mut is_lenient = false;
        for column in self.columns(&selections)? {
            if self.covers_renamed_key(column, |old| of_write.iter().any(|tag| may_wrap(*tag, old))) {
                return None;
            }
            // After a move, a list that contains the row needs no tag for the old value.
            let binding = self.concern.change.bindings_of(column)?.pop()?;
            let values = self.program.values_in(self.function, binding)?;
            if values.iter().any(Value::is_in_list) {
                return None;
            }
            is_lenient |= binding.is_lenient
                || values.iter().any(|value| value.conversion.is_some())
                || selections.iter().any(|selection| selection.column == column && selection.is_lenient);
            let lacks = |value: &&Value| !of_write.iter().any(|tag| may_wrap(*tag, value));
            missing.push(values.iter().find(|value| !value.is_result() && lacks(value))?.clone());
            if self.has_invalidating_callee(binding) {
                return None;
            }
        }
        let bound = missing.first()?;
        let function = &self.program.source.functions[self.function];
        let own = Name::of(self.tag.path());
        let mut names = missing.iter().map(|value| Name::of(value.path.iter().map(String::as_str)));
        let may_be_equal =
            is_lenient || names.any(|name| name.is_like(&own) || compares(function, &name, &own));
        Some(OtherId { tag: self.tag.with(self.tag.placeholder), bound: bound.placeholder(), may_be_equal })
    }

    /// Whether a call certainly passes this id to the helper's tag.
    pub(crate) fn helper_gets(&self, id: &Value) -> bool {
        let mut all = self.program.effects[self.function].calls.iter();
        let Some((&helper, calls)) = all.find(|(id, _)| self.program.is_own(**id, self.write)) else {
            return false;
        };
        let is_it = |tag: Template, arguments: &Arguments| {
            let position = tag.position_in(&self.program.source.functions[helper]);
            let Some(Some(passed)) = position.and_then(|position| arguments.get(position)) else {
                return false;
            };
            let path = passed.path.iter().map(String::as_str).chain(tag.path().skip(1));
            path.eq(&id.path) && tag.cast().or(passed.cast()) == id.cast()
        };
        self.tags_of_write().iter().any(|tag| calls.iter().any(|arguments| is_it(*tag, arguments)))
    }

    /// Whether a callee on the way to the statement has its own tags, which may have the missing id.
    fn has_invalidating_callee(&self, binding: &Binding) -> bool {
        let program = self.program;
        let callees = |id: FunctionId| program.effects[id].callees.iter().copied();
        let mut below = reachable(callees(self.function), callees).into_iter();
        below.any(|callee| program.invalidates(callee) && program.values_in(callee, binding).is_some())
    }

    /// Each column by whose value the tag may reach the read. `None` if it has another way.
    fn columns<'s>(&self, selections: &[Selection<'s>]) -> Option<Vec<&'s str>> {
        let read = self.owner();
        let mut columns = Vec::new();
        for tag in read.declared_tags().flatten() {
            match Template::of(tag) {
                Some(own) if own.is_like(self.tag) => {
                    let is_it = |selection: &&Selection| own.path().eq(&selection.argument.path);
                    columns.push(selections.iter().find(is_it)?.column);
                }
                // A wildcard, a fixed id, or several placeholders.
                None if tag.contains(':') && self.tag.before.split(':').next() == tag.split(':').next() => {
                    return None;
                }
                Some(_) | None => {}
            }
        }
        let entity = self.tag.before.trim_end_matches(':');
        if read.links.contains_rows_of(entity) {
            let is_returned = read.links.entity() == Some(entity);
            let follows_any_row =
                read.links.is_list() && read.links.is_invalidated_by(&self.tag.with(""), Row::New);
            let is_single = is_returned && !read.links.is_list();
            match id_column(self.program, entity, &self.used.table) {
                _ if is_returned && follows_any_row => return None,
                // A new row also ends a cached `None`, whatever its id is.
                Some(column) if self.used.by_key || !is_single => columns.push(column),
                None if is_single => {}
                _ => return None,
            }
        }
        Some(columns)
    }
}

/// The column with the id of this entity, if the entity belongs to the table.
pub(crate) fn id_column(program: &Program, entity: &str, table: &str) -> Option<&'static str> {
    let mut types = program.attributes.entities_of_table(table).filter(|own| own.entity() == entity);
    types.find_map(|own| own.id_column()).filter(|column| program.schema.has_column(table, column))
}

/// `{id}` may be a wrapper around `id.0`.
fn may_wrap(tag: Template, value: &Value) -> bool {
    tag.path().zip(&value.path).all(|(one, other)| one == other)
}

/// A variable and its named fields.
struct Name<'n>(Vec<&'n str>);

impl<'n> Name<'n> {
    fn of(path: impl Iterator<Item = &'n str>) -> Self {
        Self(path.filter(|part| part.parse::<usize>().is_err()).collect())
    }

    /// `id` is like `edit.id`, and `user_id` like `user.id`. But `from.id` is not like `to.id`.
    fn is_like(&self, other: &Self) -> bool {
        let (shorter, longer) =
            if self.0.len() <= other.0.len() { (&self.0, &other.0) } else { (&other.0, &self.0) };
        (0..longer.len()).any(|start| longer[start..].join("_") == shorter.join("_"))
    }
}

/// Whether the function has a comparison that mentions both.
fn compares(function: &Function, one: &Name, other: &Name) -> bool {
    function.body.any_node(Macros::Parsed, |node| {
        let names = match node {
            Node::Expr(expr @ Expr::Binary(own)) if matches!(own.op, BinOp::Eq(_) | BinOp::Ne(_)) => {
                expr.names()
            }
            Node::Macro(call) if last_word(&call.path).ends_with("_eq") => {
                macro_contents(call).0.iter().flat_map(Searchable::names).collect()
            }
            _ => return false,
        };
        one.0.iter().chain(&other.0).all(|word| names.iter().any(|name| name == word))
    })
}
