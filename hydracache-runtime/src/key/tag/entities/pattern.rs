//! [`Pattern`]: recognises the tags that a template of an entity can give.

use crate::key::digest::head_of;
use crate::key::tag::forms;

/// The texts of a template before, between and after its placeholders, in their plain forms.
#[derive(Debug)]
pub(super) struct Pattern {
    start: String,
    after_placeholders: Vec<String>,
}

impl Pattern {
    /// A literal brace counts as a placeholder, which matches it too.
    pub(super) fn of(template: &str) -> Self {
        let mut texts =
            template.split('}').map(|piece| piece.split_once('{').map_or(piece, |(text, _)| text));
        let plain = |text| forms::plain(text).into_owned();
        let start = texts.next().map_or_default(plain);
        let mut after_placeholders: Vec<_> = texts.map(plain).collect();
        if template.rfind('{') > template.rfind('}') {
            after_placeholders.push(String::new());
        }
        Self { start, after_placeholders }
    }

    pub(super) fn start(&self) -> &str {
        &self.start
    }

    /// Whether the template may give this tag, which is in its plain form.
    #[inline]
    pub(super) fn matches(&self, tag: &str) -> bool {
        begins_with(tag, &self.start) && self.matches_rest(&tag[self.start.len()..])
    }

    #[inline(never)]
    fn matches_rest(&self, rest: &str) -> bool {
        let Some((end, between)) = self.after_placeholders.split_last() else { return rest.is_empty() };
        // Of a shortened tag only the start is known. One that was too long ends with `?`.
        if head_of(rest).is_some() || rest.ends_with('?') {
            return true;
        }
        let rest = forms::with_split_parts(rest);
        let after_all = between.iter().try_fold(&*rest, |rest, text| Some(rest.split_once(text.as_str())?.1));
        after_all.is_some_and(|rest| rest.ends_with(end.as_str()))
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_text_of_the_template_counts() {
        for (template, tag, expected) in [
            ("docs", "docs", true),
            ("docs", "docs:1", false),
            ("{org}:docs", "acme:docs", true),
            ("{org}:docs", "session:1", false),
            ("user:{id}:orders", "user:7:orders", true),
            ("user:{id}:orders", "user:7", false),
            ("of:{tenant}:{team}", "of:1:2", true),
            ("of:{tenant}:{team}", "of:1%,2", true),
            ("of:{tenant}:{team}", "of:1", false),
            ("a{{b}}:{id}", "a{b}:7", true),
            ("a:{id}{{", "a:7{", true),
            ("{any}", "", true),
        ] {
            assert_eq!(Pattern::of(template).matches(tag), expected, "{template} {tag}");
        }
        let long = format!("user:{}:orders", "x".repeat(300));
        assert!(Pattern::of("user:{id}:orders").matches(&forms::stored(&long)));
    }
}
