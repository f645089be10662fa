//! The text to insert for an attribute or a tag. It wraps long attributes, because rustfmt does not.

use std::collections::BTreeSet;
use std::ops::Range;

use proc_macro2::{Group, LineColumn, Span, TokenStream, TokenTree};
use syn::spanned::Spanned;
use syn::{Attribute, Meta};

use super::new_row;
use super::places::Places;
use crate::model::completion::DbCacheTransaction;
use crate::program::{Program, Targets, tags_in_loops};
use crate::source::options::{
    is_at_commit, is_comma, is_loop, is_named, is_new_row, is_unconditional, list_in, options, text_of,
};
use crate::source::{FunctionId, last_word, strings_in};

const WIDTH: usize = 100;
const INDENT: &str = "    ";

/// A part of a file.
pub(super) type TextRange = Range<LineColumn>;

pub(super) struct Insertion {
    pub(super) at: LineColumn,
    shape: Shape,
    targets: Targets,
}

enum Shape {
    /// A whole attribute, in front of the text at the position.
    Attribute { path: String, options: Vec<String> },
    /// More tags, at the end of a list.
    Tags(ListEnd),
    /// Tags and loops at the end of an attribute's options. Without a `ListEnd`, they get parentheses.
    Targets(Option<ListEnd>),
}

/// What comes before a new last element of a list.
#[derive(Clone, Copy)]
pub(super) enum ListEnd {
    Empty,
    Element,
    Comma,
}

/// `None` if the function's attributes already have the tags. `gone` is the text that is removed first.
pub(super) fn for_write(
    program: &Program,
    places: &Places,
    write: FunctionId,
    tags: &BTreeSet<String>,
    gone: &[TextRange],
) -> Option<Insertion> {
    let needed = needed_options(program, write);
    let function = &program.source.functions[write];
    // After a removal, all owned tags are written anew.
    let tags = if gone.is_empty() { missing(tags, function.invalidates_attributes()) } else { tags.clone() };
    let targets = Targets::of(&tags);
    let new_row = new_row::option(program, write, &tags);
    let mut own: Vec<_> = function.attributes.iter().collect();
    own.retain(|attribute| matches!(&*last_word(attribute.path()), "invalidates" | "cache_put"));
    let stays =
        |attribute: &Attribute| gone.iter().all(|text| text.start != attribute.pound_token.span.start());
    if targets.loops.is_empty()
        && let Some(plain) =
            own.iter().find(|own| stays(own) && takes_more_tags(own, &needed, new_row.as_deref()))
    {
        return Insertion::at_end_of(list_of_tags(&options(plain))?, targets.tags);
    }
    // `unconfirmed` must stay on the last attribute.
    let first = own.first().map(|attribute| attribute.pound_token.span.start());
    let at = first.or_else(|| places.start_of(write)).filter(|_| !tags.is_empty())?;
    let path = places.path_of_attribute(write);
    let options = new_row.into_iter().chain(needed).collect();
    Some(Insertion { at, shape: Shape::Attribute { path, options }, targets })
}

/// It asks the source, because another process may have written tags since this test was built.
pub(super) fn missing<'a>(
    tags: &BTreeSet<String>,
    attributes: impl IntoIterator<Item = &'a Attribute>,
) -> BTreeSet<String> {
    let mut tags = tags.clone();
    for attribute in attributes {
        let lists = options(attribute).into_iter().filter(|option| is_named(option, "tags"));
        let listed = lists.flat_map(|option| strings_in(option.into_iter().collect())).map(|tag| tag.value());
        for written in listed.chain(tags_in_loops(attribute).into_iter().map(|(_, tag)| tag)) {
            tags.remove(&written);
        }
    }
    tags
}

/// What an attribute of this function needs besides its tags.
pub(crate) fn needed_options(program: &Program, write: FunctionId) -> Vec<String> {
    let returns = program.effects[write].returns_option.map(str::to_owned);
    at_option(program, write).into_iter().chain(returns).collect()
}

/// `at = commit(tx)`, if the function has such an attribute or takes a `DbCache` transaction.
fn at_option(program: &Program, write: FunctionId) -> Option<String> {
    let mut own = program.source.functions[write].invalidates_attributes().flat_map(options);
    match (own.find(|option| is_at_commit(option)), program.commits.of_db_cache(write)) {
        (Some(option), _) => Some(text_of(&option)),
        (None, Some(DbCacheTransaction::Argument(variable))) => Some(format!("at = commit({variable})")),
        (None, _) => None,
    }
}

/// Another option, such as `when` or `cache`, could keep a new tag from being invalidated, and `within` would
/// let it lag. `new_row` is what the new tags need.
fn takes_more_tags(attribute: &Attribute, needed: &[String], new_row: Option<&str>) -> bool {
    let (tags, others): (Vec<_>, Vec<_>) =
        options(attribute).into_iter().partition(|option| is_named(option, "tags"));
    let (stated, others): (Vec<_>, Vec<_>) = others.into_iter().partition(|option| is_new_row(option));
    let others: Vec<_> =
        others.iter().filter(|option| !is_loop(option)).map(|option| text_of(option)).collect();
    last_word(attribute.path()) == "invalidates"
        && is_unconditional(attribute)
        && matches!(&tags[..], [only] if list_in(only).is_some())
        && others == needed
        && new_row.is_none_or(|wanted| stated.iter().any(|option| text_of(option) == wanted))
}

pub(super) fn list_of_tags(options: &[Vec<TokenTree>]) -> Option<&Group> {
    list_in(options.iter().find(|option| is_named(option, "tags"))?)
}

/// There is no `ListEnd` if the attribute has no parentheses.
pub(super) fn end_of_options(attribute: &Attribute) -> (LineColumn, Option<ListEnd>) {
    let Meta::List(list) = &attribute.meta else { return (attribute.meta.span().end(), None) };
    let (at, end) = end_of_list(list.delimiter.span().open(), list.tokens.clone());
    (at, Some(end))
}

fn end_of_list(open: Span, elements: TokenStream) -> (LineColumn, ListEnd) {
    match elements.into_iter().last() {
        None => (open.end(), ListEnd::Empty),
        Some(last) if is_comma(&last) => (last.span().end(), ListEnd::Comma),
        Some(last) => (last.span().end(), ListEnd::Element),
    }
}

impl Insertion {
    /// `None` if there are no targets.
    pub(super) fn of_targets(at: LineColumn, end: Option<ListEnd>, targets: Targets) -> Option<Self> {
        let is_empty = targets.tags.is_empty() && targets.loops.is_empty();
        (!is_empty).then_some(Self { at, shape: Shape::Targets(end), targets })
    }

    /// Each tag is a string literal. `None` if there are none.
    pub(super) fn at_end_of(list: &Group, tags: Vec<String>) -> Option<Self> {
        let (at, end) = end_of_list(list.span_open(), list.stream());
        let targets = Targets { tags, ..Targets::default() };
        (!targets.tags.is_empty()).then_some(Self { at, shape: Shape::Tags(end), targets })
    }

    /// For a list whose elements are all removed.
    pub(super) fn in_emptied(list: &Group, targets: Targets) -> Self {
        Self { at: list.span_close().start(), shape: Shape::Tags(ListEnd::Empty), targets }
    }

    /// The new text, with `\n` between its lines. `before` and `after` are the two parts of its line.
    pub(super) fn text(&self, before: &str, after: &str) -> String {
        let indent = &before[..before.len() - before.trim_start().len()];
        let starts_attribute = before.trim_start().starts_with('#');
        let inner = if starts_attribute { format!("{indent}{INDENT}") } else { indent.to_owned() };
        let mut text = Wrapped { text: String::new(), column: width_of(before), indent: inner };
        match &self.shape {
            Shape::Attribute { path, options } => return self.attribute(path, options, indent),
            Shape::Tags(end) => text.add_after(*end, "", "", &self.targets.tags, after),
            Shape::Targets(Some(end)) => text.add_targets(*end, &self.targets, after),
            Shape::Targets(None) => {
                text.push("(");
                text.add_targets(ListEnd::Empty, &self.targets, &format!("){after}"));
                text.push(")");
            }
        }
        text.text
    }

    fn attribute(&self, path: &str, options: &[String], indent: &str) -> String {
        let last: String = options.iter().flat_map(|option| [", ", option]).collect();
        let line = format!("#[{path}({}{last})]", self.targets.lines().join(", "));
        if width_of(indent) + width_of(&line) <= WIDTH {
            return format!("{line}\n{indent}");
        }
        if self.targets.loops.is_empty() {
            return format!("#[{path}(tags = {}{last})]\n{indent}", tall_list(&self.targets.tags, indent));
        }
        let inner = format!("{indent}{INDENT}");
        let mut lines = Vec::new();
        for (before, tags, after) in self.targets.lists() {
            lines.push(line_with_list(&before, tags, &format!("{after},"), &inner));
        }
        lines.extend(options.iter().map(|option| format!("{inner}{option},")));
        format!("#[{path}(\n{}\n{indent})]\n{indent}", lines.join("\n"))
    }
}

fn line_with_list(before: &str, tags: &[String], after: &str, indent: &str) -> String {
    let line = format!("{indent}{before}[{}]{after}", tags.join(", "));
    if width_of(&line) <= WIDTH {
        line
    } else {
        format!("{indent}{before}{}{after}", tall_list(tags, indent))
    }
}

/// A list whose brackets are not on the lines of its tags.
fn tall_list(tags: &[String], indent: &str) -> String {
    let inner = format!("{indent}{INDENT}");
    let mut lines = Wrapped { text: String::new(), column: width_of(&inner), indent: inner.clone() };
    lines.add_list("", "", tags, ",", "");
    format!("[\n{inner}{},\n{indent}]", lines.text)
}

/// Text that continues on a new line where it would get too wide.
struct Wrapped {
    text: String,
    column: usize,
    indent: String,
}

impl Wrapped {
    fn add_targets(&mut self, mut end: ListEnd, targets: &Targets, after: &str) {
        for (open, tags, close) in targets.lists() {
            self.add_after(end, &format!("{open}["), &format!("]{close}"), tags, after);
            if matches!(end, ListEnd::Empty) {
                end = ListEnd::Element;
            }
        }
    }

    fn add_after(&mut self, end: ListEnd, open: &str, close: &str, tags: &[String], after: &str) {
        match end {
            ListEnd::Empty => self.add_list(open, close, tags, after, ""),
            ListEnd::Element => {
                self.push(",");
                self.add_list(open, close, tags, after, " ");
            }
            ListEnd::Comma => self.add_list(open, &format!("{close},"), tags, after, " "),
        }
    }

    /// `after` is what follows on the line, and `space` what separates the first tag from the text before.
    fn add_list(&mut self, open: &str, close: &str, tags: &[String], after: &str, space: &str) {
        for (at, tag) in tags.iter().enumerate() {
            let (space, open) = if at == 0 { (space, open) } else { (" ", "") };
            let (close, after) = if at + 1 == tags.len() { (close, after.trim_end()) } else { (",", "") };
            let word = format!("{open}{tag}{close}");
            let end = self.column + space.len() + width_of(&word) + width_of(after);
            if end > WIDTH && !space.is_empty() {
                self.text.push('\n');
                self.column = 0;
                self.push(&self.indent.clone());
            } else {
                self.push(space);
            }
            self.push(&word);
        }
    }

    fn push(&mut self, text: &str) {
        self.text.push_str(text);
        self.column += width_of(text);
    }
}

fn width_of(text: &str) -> usize {
    text.chars().map(|letter| if letter == '\t' { INDENT.len() } else { 1 }).sum()
}
