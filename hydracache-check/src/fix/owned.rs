//! Finds the tags that the check owns: those that the fix mode could have written, where they stand.
//!
//! An attribute with a comment, a target or an option such as `cache` is the user's. A new one would lack it.

use std::collections::BTreeMap;
use std::ops::Range;

use proc_macro2::{LineColumn, TokenTree};
use syn::Attribute;
use syn::spanned::Spanned;

use crate::model::bindings::{ELEMENT, RESULT};
use crate::model::completion::DbCacheTransaction;
use crate::program::{Program, tags_in_loops, tags_in_loops_of_read};
use crate::source::FunctionId;
use crate::source::options::{
    elements, has_tags, is_at_commit, is_loop, is_named, is_unconditional, list_in, literal_tags, options,
};

/// The owned tags of one function.
#[derive(Default)]
pub(super) struct Owned {
    pub(super) tags: Vec<String>,
    /// The text that has them.
    pub(super) text: Vec<Range<LineColumn>>,
    /// The whole option of a read, which goes if no tag is left.
    pub(super) option: Option<Range<LineColumn>>,
}

pub(super) fn of(program: &Program) -> BTreeMap<FunctionId, Owned> {
    let of_reads = program.reads.keys().map(|&id| (id, Owned::of_read(program, id)));
    let writes = program.attributes.writes.keys().filter(|id| !program.reads.contains_key(id));
    let all = of_reads.chain(writes.map(|&id| (id, Owned::of_write(program, id))));
    all.filter_map(|(id, owned)| Some((id, owned?)))
        .filter(|(id, _)| !program.source.is_from_macro(*id))
        .collect()
}

impl Owned {
    /// A read's tags are owned together or not at all. That includes the `user:*` of a list.
    fn of_read(program: &Program, id: FunctionId) -> Option<Self> {
        let read = &program.reads[&id];
        if !read.has_only_written_tags() || program.has_variant(id) {
            return None;
        }
        let attribute = program.source.attribute(&program.source.functions[id], "cached")?;
        let all = options(attribute);
        let (loops, lists): (Vec<_>, Vec<_>) =
            all.iter().filter(|option| has_tags(option)).cloned().partition(|option| is_loop(option));
        let mut tags = literal_tags(&lists)?;
        tags.extend(tags_in_loops(attribute).into_iter().map(|(_, tag)| tag));
        let fits = |tag: &String| could_be_written(program, tag) || program.schema_tags.parse(tag).is_none();
        let is_of_rows = |(_, tag): &(String, String)| tag.contains(&format!("{{{RESULT}.{ELEMENT}"));
        let has_other_loop = !tags_in_loops_of_read(attribute).iter().all(is_of_rows);
        if tags.len() != read.tags().len()
            || !tags.iter().all(fits)
            || has_other_loop
            || has_comment(attribute)
        {
            return None;
        }
        // `row_loops.rs` finds the text of an attribute with a loop.
        if !loops.is_empty() {
            return Some(Self { tags, ..Self::default() });
        }
        let at = all.iter().position(|option| is_named(option, "tags"))?;
        let list = list_in(&all[at])?;
        let parentheses = attribute.meta.require_list().ok()?.delimiter.span().join();
        let option = if all.len() == 1 {
            parentheses.start()..parentheses.end()
        } else {
            text_of_element(&all, at, at == 0)
        };
        let inside = list.span_open().end()..list.span_close().start();
        Some(Self { tags, text: vec![inside], option: Some(option) })
    }

    fn of_write(program: &Program, id: FunctionId) -> Option<Self> {
        let function = &program.source.functions[id];
        // An empty function is a helper that the user has written to invalidate.
        if function.body.stmts.is_empty() || !program.has_attribute(id) {
            return None;
        }
        let mut owned = Self::default();
        for attribute in
            function.invalidates_attributes().filter(|own| is_unconditional(own) && !has_comment(own))
        {
            let mut all = options(attribute);
            if matches!(program.commits.of_db_cache(id), Some(DbCacheTransaction::Argument(_))) {
                all.retain(|option| !is_at_commit(option));
            }
            owned.add(program, attribute, all);
        }
        (!owned.tags.is_empty()).then_some(owned)
    }

    fn add(&mut self, program: &Program, attribute: &Attribute, options: Vec<Vec<TokenTree>>) {
        let (loops, lists): (Vec<_>, Vec<_>) = options.into_iter().partition(|option| is_loop(option));
        let (Some(mut tags), Some(of_loops)) = (literal_tags(&lists), literal_tags(&loops)) else { return };
        let is_owned = |tag: &String| could_be_written(program, tag);
        let in_loops: Vec<_> = tags_in_loops(attribute).into_iter().map(|(_, tag)| tag).collect();
        if tags.iter().chain(&in_loops).all(is_owned) && of_loops.len() == in_loops.len() {
            self.text.push(attribute.span().start()..attribute.span().end());
            self.tags.extend(tags.into_iter().chain(in_loops));
        } else if let ([list], Some(first_by_hand)) = (&lists[..], tags.iter().position(|tag| !is_owned(tag)))
        {
            // The fix mode also adds its tags to a list of tags by hand.
            let list = list_in(list).map(|list| elements(list.stream())).unwrap_or_default();
            let owned = (0..tags.len()).filter(|&at| is_owned(&tags[at]));
            self.text.extend(owned.map(|at| text_of_element(&list, at, at < first_by_hand)));
            tags.retain(is_owned);
            self.tags.extend(tags);
        }
    }
}

/// The fix mode writes no wildcard, no constant and no method.
fn could_be_written(program: &Program, tag: &str) -> bool {
    let is_path = |placeholder: &str| {
        placeholder
            .replacen(" as ", "", 1)
            .chars()
            .all(|letter| letter.is_alphanumeric() || "_.*#".contains(letter))
    };
    program.schema_tags.parse(tag).is_some_and(|tag| match tag.id {
        None | Some("?") => true,
        Some(id) => id.strip_prefix('{').and_then(|rest| rest.strip_suffix('}')).is_some_and(is_path),
    })
}

fn has_comment(attribute: &Attribute) -> bool {
    let Some(text) = attribute.bracket_token.span.join().source_text() else { return true };
    // Every other part is a string, such as a key with a URL.
    text.split('"').step_by(2).any(|code| code.contains("//") || code.contains("/*"))
}

/// With the comma after it if nothing before it stays, and otherwise with the one before it.
pub(super) fn text_of_element(list: &[Vec<TokenTree>], at: usize, is_leading: bool) -> Range<LineColumn> {
    let start = |at: usize| list[at][0].span().start();
    let end = |at: usize| list[at][list[at].len() - 1].span().end();
    if is_leading { start(at)..start(at + 1) } else { end(at - 1)..end(at) }
}
