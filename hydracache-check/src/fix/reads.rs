//! The edits of a `#[cached]` attribute.

use std::collections::BTreeSet;

use proc_macro2::TokenTree;
use syn::{Attribute, Meta};

use super::insertions::{Insertion, ListEnd, end_of_options, list_of_tags, missing};
use super::owned::texts_to_remove;
use super::rewrite::Edits;
use crate::program::{Targets, tags_in_loops_of_read};
use crate::source::options::{elements, has_tags, is_loop, options};

/// Adds the tags that the attribute lacks. `why_no_tags` has refused a `tags` that is not a list.
pub(super) fn add(attribute: &Attribute, tags: &BTreeSet<String>) -> Edits {
    let mut tags = missing(tags, [attribute]);
    for (_, written) in tags_in_loops_of_read(attribute) {
        tags.remove(&written);
    }
    let all = options(attribute);
    let mut insertions = Vec::new();
    let mut targets = Targets::of(&tags);
    if let Some(list) = list_of_tags(&all) {
        insertions.extend(Insertion::at_end_of(list, std::mem::take(&mut targets.tags)));
    }
    for option in &all {
        if let Some((head, list)) = list_of_loop(option)
            && let Some(tags) = targets.loops.remove(&head)
        {
            insertions.extend(Insertion::at_end_of(&list, tags));
        }
    }
    let (at, end) = end_of_options(attribute);
    insertions.extend(Insertion::of_targets(at, end, targets));
    Edits { removals: Vec::new(), insertions }
}

/// Replaces all its tags. Without loops, a list that keeps a tag stays in its place.
pub(super) fn replace(attribute: &Attribute, tags: &BTreeSet<String>) -> Edits {
    let Meta::List(list) = &attribute.meta else { return add(attribute, tags) };
    let all = options(attribute);
    let targets = Targets::of(tags);
    let has_loop = !targets.loops.is_empty() || all.iter().any(|option| is_loop(option));
    let keeps_list = !has_loop && !tags.is_empty();
    if keeps_list && let Some(list) = list_of_tags(&all) {
        let inside = list.span_open().end()..list.span_close().start();
        return Edits { removals: vec![inside], insertions: vec![Insertion::in_emptied(list, targets)] };
    }
    let last_kept = all.iter().rfind(|option| !has_tags(option)).and_then(|option| option.last());
    let (removals, at, end) = if let Some(last_kept) = last_kept {
        let texts = texts_to_remove(&all, |at| has_tags(&all[at]));
        (texts, last_kept.span().end(), Some(ListEnd::Element))
    } else {
        let parentheses = list.delimiter.span().join();
        (vec![parentheses.start()..parentheses.end()], parentheses.start(), None)
    };
    Edits { removals, insertions: Vec::from_iter(Insertion::of_targets(at, end, targets)) }
}

/// The head of a loop as [`Targets`] spells it, and the loop's list of tags.
fn list_of_loop(option: &[TokenTree]) -> Option<(String, proc_macro2::Group)> {
    let [_, variable, _, list @ .., TokenTree::Group(body)] = option else { return None };
    let head = format!("for {variable} in {}", list.iter().map(ToString::to_string).collect::<String>());
    Some((head, list_of_tags(&elements(body.stream())).filter(|_| is_loop(option))?.clone()))
}
