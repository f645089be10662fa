//! Tags of reads that no write has, and that are one letter away from one that a write has.

use std::collections::BTreeSet;
use std::ops::Range;

use super::entity_checks::any_row;
use super::promises;
use super::suspect::Suspect;
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::descriptors::declared_tag::DeclaredTag;
use crate::functions::descriptors::tag_template::{Overlap, TagTemplate};
use crate::functions::entity::EntityDescriptor;
use crate::functions::links::reads::tags_of_entity;
use crate::functions::links::{Write, writes};
use crate::functions::submitted;
use crate::key::tag::shorthand;
use crate::problem::finding;

/// Shorter words, such as `en` and `es`, are often one letter apart on purpose.
const SHORTEST_WORD: usize = 4;

pub(super) fn suspects() -> Vec<Suspect> {
    let written = WrittenTags::of_program();
    let mut all = Vec::new();
    for &site in submitted::functions() {
        for tag in site.declared_tags().into_iter().flat_map(templates_in) {
            if let Some(meant) = written.correction_of(tag)
                && !is_of_derive(tag)
                && !is_reported_as_entity(site, tag)
            {
                let finding = finding!(
                    "{site} has the tag `{tag}`, but no annotated write has it (did you mean `{meant}`?)",
                    fix = "correct the tag. If a trigger, another program or code without attributes \
                           invalidates it, add `.expect_tag(\"{tag}\")` to the runtime builder"
                );
                all.push(Suspect { site, tag, finding });
            }
        }
    }
    all
}

/// The tag itself, or the literals of a computed tag that have a placeholder. Others may be any text.
fn templates_in(tag: DeclaredTag) -> impl Iterator<Item = &'static str> {
    tag.literals.iter().copied().filter(move |text| !tag.is_computed || text.contains('{'))
}

/// A tag that an entity has is spelled right, even if only a feed or a `DbCache` writes it.
fn is_of_derive(tag: &str) -> bool {
    let template = TagTemplate::new(tag);
    submitted::derives().flat_map(tags_of_entity).any(|known| TagTemplate::new(&known).meets(&template))
}

/// Whether it is a tag such as `usr:*`, which `unknown_tag` reports.
fn is_reported_as_entity(site: &CallSite, tag: &str) -> bool {
    shorthand::entity_of_any_row(tag).is_some_and(|name| any_row::misspelled(site, name).is_some())
}

/// What the annotated writes are known to invalidate. A computed tag could be any, so that one of them would
/// hide all mistakes. Only its literals count.
struct WrittenTags {
    templates: Vec<TagTemplate>,
    words: BTreeSet<&'static str>,
    /// The tags of which a computed one may have the name, as in `Tag::entity("user", id)`.
    by_name: Vec<TagTemplate>,
}

impl WrittenTags {
    fn of_program() -> Self {
        let declared: Vec<_> = writes().flat_map(Write::tags).collect();
        let mut texts: BTreeSet<_> = declared.iter().copied().flat_map(templates_in).collect();
        // The write of `user:7` also invalidates a read that is tagged `users`.
        let with_writes = submitted::derives().filter(|entity| promises::is_written(entity.entity()));
        texts.extend(with_writes.filter_map(EntityDescriptor::collection));
        texts.retain(|text| !TagTemplate::new(text).is_unknown());
        let mut words = BTreeSet::new();
        for &text in &texts {
            words.extend(words_in(text).into_iter().map(|at| &text[at]));
        }
        let names = declared.iter().filter(|tag| tag.is_computed).flat_map(|tag| tag.literals);
        Self {
            templates: texts.iter().map(|text| TagTemplate::new(text).on_write()).collect(),
            words,
            by_name: names.flat_map(|name| [TagTemplate::exact(name), TagTemplate::row_of(name)]).collect(),
        }
    }

    /// For a tag that no write has: the same with one word corrected, if a write has that.
    fn correction_of(&self, tag: &str) -> Option<String> {
        let mut candidates = Vec::new();
        for at in words_in(tag) {
            let similar = self.words.iter().filter(|word| are_one_letter_apart(&tag[at.clone()], word));
            candidates.extend(similar.map(|word| [&tag[..at.start], word, &tag[at.end..]].concat()));
        }
        // Most tags resemble none, and comparing templates takes far longer than comparing words.
        if candidates.is_empty() || self.may_have(tag) {
            return None;
        }
        candidates.into_iter().find(|meant| as_read(meant).overlap(&self.templates) == Overlap::Yes)
    }

    fn may_have(&self, tag: &str) -> bool {
        let tag = as_read(tag);
        self.templates.iter().chain(&self.by_name).any(|written| written.meets(&tag))
    }
}

/// The tags that invalidate a read with this one.
fn as_read(tag: &str) -> TagTemplate {
    match shorthand::entity_of_any_row(tag).filter(|name| !name.contains('{')) {
        Some(name) => TagTemplate::starting_with(&format!("{name}:")),
        None => TagTemplate::new(tag),
    }
}

/// Where a template has fixed text between its colons and placeholders.
fn words_in(tag: &str) -> Vec<Range<usize>> {
    let mut words = Vec::new();
    let mut start = 0;
    let mut depth = 0_usize;
    for (at, separator) in tag.match_indices([':', '{', '}']).chain([(tag.len(), "")]) {
        if depth == 0 && start < at {
            words.push(start..at);
        }
        match separator {
            "{" => depth += 1,
            "}" => depth = depth.saturating_sub(1),
            _ => {}
        }
        start = at + 1;
    }
    words
}

/// Whether one character is added, left out, replaced or swapped with the next. Another digit, as in `shard1`
/// and `shard2`, is no slip.
fn are_one_letter_apart(one: &str, other: &str) -> bool {
    let lengths = [one, other].map(|word| word.chars().count());
    if lengths[0].abs_diff(lengths[1]) > 1 || lengths[0].max(lengths[1]) < SHORTEST_WORD {
        return false;
    }
    let (one, other) = without_common_ends(one, other);
    let is_swap = one.chars().count() == 2 && one.chars().rev().eq(other.chars());
    let is_one_letter = one.chars().count().max(other.chars().count()) == 1;
    (is_swap || is_one_letter) && !one.chars().chain(other.chars()).any(|letter| letter.is_ascii_digit())
}

fn without_common_ends<'a>(one: &'a str, other: &'a str) -> (&'a str, &'a str) {
    let start = common_bytes(one.chars().zip(other.chars()));
    let one = &one[start..];
    let other = &other[start..];
    let end = common_bytes(one.chars().rev().zip(other.chars().rev()));
    (&one[..one.len() - end], &other[..other.len() - end])
}

fn common_bytes(pairs: impl Iterator<Item = (char, char)>) -> usize {
    pairs.take_while(|(one, other)| one == other).map(|(one, _)| one.len_utf8()).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_one_slip_in_a_longer_word_counts() {
        for (one, other, expected) in [
            ("usr", "user", true),
            ("setings", "settings", true),
            ("käufer", "kaufer", true),
            ("uesr", "user", true),
            ("user", "user", false),
            ("user", "resu", false),
            ("posts_of", "posts_by", false),
            ("tag", "tab", false),
            ("line", "line2", false),
        ] {
            assert_eq!(are_one_letter_apart(one, other), expected, "{one} {other}");
            assert_eq!(are_one_letter_apart(other, one), expected, "{other} {one}");
        }
    }

    #[test]
    fn a_placeholder_has_no_words() {
        let tag = "user:{Self::id(user)}:page_{number}";
        assert_eq!(words_in(tag).into_iter().map(|at| &tag[at]).collect::<Vec<_>>(), ["user", "page_"]);
    }
}
