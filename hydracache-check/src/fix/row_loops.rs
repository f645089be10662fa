//! The edits of a read that has or gets a loop over its rows.

use std::collections::BTreeSet;

use proc_macro2::TokenTree;
use syn::{Attribute, Meta};

use super::insertions::{Insertion, ListEnd, end_of_options, into_attribute, into_list, missing};
use super::owned::text_of_element;
use super::rewrite::Edits;
use crate::program::{Targets, tags_in_loops_of_read};
use crate::source::options::{elements, has_tags, is_loop, is_named, list_in, options};

pub(super) fn is_needed(attribute: &Attribute, tags: &BTreeSet<String>) -> bool {
    !Targets::of(tags).loops.is_empty() || options(attribute).iter().any(|option| is_loop(option))
}

/// Adds the tags that the attribute lacks.
pub(super) fn add(attribute: &Attribute, tags: &BTreeSet<String>) -> Edits {
    let mut tags = missing(tags, [attribute], &[]);
    for (_, written) in tags_in_loops_of_read(attribute) {
        tags.remove(&written);
    }
    let all = options(attribute);
    let mut insertions = Vec::new();
    let mut targets = Targets::of(&tags);
    if all.iter().any(|option| is_named(option, "tags")) {
        insertions.extend(into_attribute(attribute, std::mem::take(&mut targets.tags)));
    }
    for option in &all {
        if let Some((head, list)) = list_of_loop(option)
            && let Some(tags) = targets.loops.remove(&head)
        {
            insertions.push(into_list(&list, tags));
        }
    }
    insertions.extend(Insertion::of_targets(end_of_options(attribute), targets));
    Edits { removals: Vec::new(), insertions }
}

/// Replaces all its tags.
pub(super) fn replace(attribute: &Attribute, tags: &BTreeSet<String>) -> Edits {
    let Meta::List(list) = &attribute.meta else { return add(attribute, tags) };
    let all = options(attribute);
    let first_kept = all.iter().position(|option| !has_tags(option));
    let last_kept = all.iter().rfind(|option| !has_tags(option)).and_then(|option| option.last());
    let (removals, place) = if let (Some(first_kept), Some(last_kept)) = (first_kept, last_kept) {
        let removed = (0..all.len()).filter(|&at| has_tags(&all[at]));
        let texts = removed.map(|at| text_of_element(&all, at, at < first_kept)).collect();
        (texts, (last_kept.span().end(), Some(ListEnd::Element)))
    } else {
        let parentheses = list.delimiter.span().join();
        (vec![parentheses.start()..parentheses.end()], (parentheses.start(), None))
    };
    Edits { removals, insertions: Vec::from_iter(Insertion::of_targets(place, Targets::of(tags))) }
}

/// The head of a loop as [`Targets`] spells it, and the loop's list of tags.
fn list_of_loop(option: &[TokenTree]) -> Option<(String, proc_macro2::Group)> {
    let [_, variable, _, list @ .., TokenTree::Group(body)] = option else { return None };
    let head = format!("for {variable} in {}", list.iter().map(ToString::to_string).collect::<String>());
    let tags = elements(body.stream()).into_iter().find(|inner| is_named(inner, "tags"))?;
    Some((head, list_in(&tags).filter(|_| is_loop(option))?.clone()))
}
