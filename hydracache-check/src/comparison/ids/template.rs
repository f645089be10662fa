//! A tag with one placeholder.

use crate::model::bindings::{RESULT, Value};
use crate::program::Program;
use crate::source::options::{accepts_tags, is_loop, options};
use crate::source::{Function, FunctionId, Searchable, name_of, strings_in};

/// `user:{id}:orders` has `user:`, `id` and `:orders`.
#[derive(Clone, Copy)]
pub(crate) struct Template<'a> {
    pub(crate) before: &'a str,
    pub(crate) placeholder: &'a str,
    pub(crate) after: &'a str,
}

impl<'a> Template<'a> {
    pub(crate) fn of(tag: &'a str) -> Option<Self> {
        let (before, rest) = tag.split_once('{')?;
        let (placeholder, after) = rest.split_once('}')?;
        let is_single = !placeholder.contains('{') && !after.contains('{');
        is_single.then_some(Self { before, placeholder, after })
    }

    /// Whether both give the same tag for the same id.
    pub(crate) fn is_like(self, other: Self) -> bool {
        (self.before, self.after) == (other.before, other.after)
    }

    /// The tag with another placeholder.
    pub(crate) fn with(self, placeholder: &str) -> String {
        format!("{}{{{placeholder}}}{}", self.before, self.after)
    }

    /// The variable in the placeholder, and then its fields.
    pub(crate) fn path(self) -> impl Iterator<Item = &'a str> {
        let path = self.placeholder.split_once(" as ").map_or(self.placeholder, |(path, _)| path);
        path.split('.').map(|name| name.trim().trim_start_matches("r#"))
    }

    pub(crate) fn cast(self) -> Option<&'a str> {
        self.placeholder.split_once(" as ").map(|(_, target)| target.trim())
    }

    pub(crate) fn refers_to(self, value: &Value) -> bool {
        self.path().eq(&value.path) && self.cast() == value.cast()
    }

    /// Whether a read with this tag takes the id from `result`. The parameter of a closure may have that name
    /// too, but a closure's `None` depends on every tag.
    pub(crate) fn is_from_value_of(self, program: &Program, read: FunctionId) -> bool {
        let Some(attribute) = program.cached_attribute(read) else { return false };
        let is_in_loop = options(attribute).iter().filter(|option| is_loop(option)).any(|option| {
            let strings = strings_in(option.iter().cloned().collect());
            option.iter().any(|token| token.to_string() == RESULT)
                && strings.iter().any(|tag| tag.value() == self.with(self.placeholder))
        });
        let has_namesake =
            Self { placeholder: RESULT, ..self }.is_argument_of(&program.source.functions[read]);
        (self.path().next() == Some(RESULT) || is_in_loop) && accepts_tags(attribute) && !has_namesake
    }

    pub(crate) fn is_result(self) -> bool {
        self.is_plain() && self.path().next() == Some(RESULT)
    }

    /// Whether the placeholder is an argument or its field, and not a method or the variable of a loop.
    pub(crate) fn is_argument_of(self, function: &Function) -> bool {
        let mut names = function.inputs().flat_map(Searchable::declared_variables).chain(["self".to_owned()]);
        self.is_plain() && names.any(|name| self.path().next() == Some(&name))
    }

    /// The position of the parameter that the placeholder is, or is a field of.
    pub(crate) fn position_in(self, function: &Function) -> Option<usize> {
        let first = self.path().next().filter(|_| self.is_plain())?;
        function.inputs().position(|input| match input {
            syn::FnArg::Typed(typed) => {
                matches!(&*typed.pat, syn::Pat::Ident(own) if name_of(&own.ident) == first)
            }
            syn::FnArg::Receiver(_) => first == "self",
        })
    }

    fn is_plain(self) -> bool {
        !self.placeholder.contains('(')
    }
}
