//! Finds the tags that the check owns: those that the fix mode could have written, where they stand.
//!
//! An attribute with a comment, a target or an option such as `cache` is the user's. A new one would lack it.

use std::collections::BTreeMap;

use proc_macro2::TokenTree;
use syn::Attribute;
use syn::spanned::Spanned;

use super::insertions::TextRange;
use super::new_row::uses_result;
use crate::model::bindings::{ELEMENT, RESULT};
use crate::model::completion::DbCacheTransaction;
use crate::program::{Program, tags_in_loops, tags_in_loops_of_read};
use crate::source::FunctionId;
use crate::source::options::{
    elements, is_at_commit, is_loop, is_named, is_new_row, is_unconditional, list_in, literal_tags, options,
    text_of,
};

/// The owned tags of one function.
#[derive(Default)]
pub(super) struct Owned {
    pub(super) tags: Vec<String>,
    /// Where a write's owned tags are. Empty for a read.
    pub(super) text: Vec<TextRange>,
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
    /// A read's tags are owned together or not at all.
    fn of_read(program: &Program, id: FunctionId) -> Option<Self> {
        let read = &program.reads[&id];
        if !read.has_only_written_tags() || program.has_variant(id) {
            return None;
        }
        let attribute = program.cached_attribute(id)?;
        let mut lists = options(attribute);
        lists.retain(|option| is_named(option, "tags"));
        let mut tags = literal_tags(&lists)?;
        tags.extend(tags_in_loops(attribute).into_iter().map(|(_, tag)| tag));
        let is_of_rows = |(_, tag): &(String, String)| tag.contains(&format!("{{{RESULT}.{ELEMENT}"));
        let has_other_loop = !tags_in_loops_of_read(attribute).iter().all(is_of_rows);
        let are_all_owned =
            tags.len() == read.tags().len() && tags.iter().all(|tag| could_be_written(program, tag));
        (are_all_owned && !has_other_loop && !has_comment(attribute))
            .then_some(Self { tags, text: Vec::new() })
    }

    fn of_write(program: &Program, id: FunctionId) -> Option<Self> {
        let function = &program.source.functions[id];
        // An empty function is a helper that the user has written to invalidate.
        if function.body.stmts.is_empty() || !program.has_attribute(id) {
            return None;
        }
        // The user has chosen which tags lag. Written anew, they would all be exact.
        if function.has_lagging_targets() {
            return None;
        }
        let mut owned = Self::default();
        for attribute in
            function.invalidates_attributes().filter(|own| is_unconditional(own) && !has_comment(own))
        {
            let mut all = options(attribute);
            all.retain(|option| !is_new_row(option));
            if matches!(program.commits.of_db_cache(id), Some(DbCacheTransaction::Argument(_))) {
                all.retain(|option| !is_at_commit(option));
            }
            if let Some(returns) = program.effects[id].returns_option {
                all.retain(|option| text_of(option) != returns);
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
        } else if let [list] = &lists[..]
            && !tags.iter().all(is_owned)
        {
            // The fix mode also adds its tags to a list of tags by hand. Without the last one from the
            // result, its `new_row` would not compile.
            let is_owned = |tag: &String| is_owned(tag) && !uses_result(tag);
            let list = list_in(list).map_or_default(|list| elements(list.stream()));
            self.text.extend(texts_to_remove(&list, |at| tags.get(at).is_some_and(is_owned)));
            tags.retain(is_owned);
            self.tags.extend(tags);
        }
    }
}

/// The fix mode writes no wildcard, no constant and no method.
fn could_be_written(program: &Program, tag: &str) -> bool {
    let is_in_path = |letter: char| letter.is_alphanumeric() || "_.*#".contains(letter);
    let is_path = |placeholder: &str| placeholder.replacen(" as ", "", 1).chars().all(is_in_path);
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

/// An element takes the comma after it if nothing before it stays, and otherwise the one before it. At least
/// one element must stay.
pub(super) fn texts_to_remove(list: &[Vec<TokenTree>], goes: impl Fn(usize) -> bool) -> Vec<TextRange> {
    let start = |at: usize| list[at][0].span().start();
    let end = |at: usize| list[at][list[at].len() - 1].span().end();
    let text = |at| if (0..at).all(&goes) { start(at)..start(at + 1) } else { end(at - 1)..end(at) };
    (0..list.len()).filter(|&at| goes(at)).map(text).collect()
}
