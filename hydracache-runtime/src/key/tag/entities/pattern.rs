//! [`Pattern`]: recognises the tags that a template of an entity can give.

use crate::key::tag::forms;

/// The plain form of a template, up to its first placeholder.
#[derive(Debug)]
pub(super) struct Pattern {
    start: String,
    has_placeholder: bool,
}

impl Pattern {
    pub(super) fn of(template: &str) -> Self {
        let start = template.split_once(['{', '}']).map(|(start, _)| start);
        Self { start: forms::plain(start.unwrap_or(template)).into_owned(), has_placeholder: start.is_some() }
    }

    pub(super) fn start(&self) -> &str {
        &self.start
    }

    /// Whether the template may give this tag, which is in its plain form.
    #[inline]
    pub(super) fn matches(&self, tag: &str) -> bool {
        if self.has_placeholder { begins_with(tag, &self.start) } else { tag == self.start }
    }
}

/// As `starts_with`. Each write asks each entity, and the first letter mostly spares it a call of `memcmp`.
#[inline]
pub(super) fn begins_with(tag: &str, start: &str) -> bool {
    start
        .as_bytes()
        .first()
        .is_none_or(|first| tag.as_bytes().first() == Some(first) && tag.starts_with(start))
}
