//! [`Audience`]: who reads a report, and what it shows of keys, tags and errors.
//!
//! An argument may be a secret, and an error may quote one. So a stranger gets only text from the source
//! code: the template of a key or a tag. What has no template is hidden.

use std::fmt::Display;
use std::sync::LazyLock;

use crate::functions::descriptors::tag_template::TagTemplate;
use crate::functions::submitted;

/// What a stranger gets in place of a text without a template.
pub(crate) const HIDDEN: &str = "(hidden)";

/// Who reads a report.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Audience {
    /// May see keys, tags and the texts of errors.
    Operator,
    /// Sees numbers, names and templates.
    Stranger,
}

impl Audience {
    /// A text that may contain a secret, as this reader gets it.
    pub(crate) fn reveal(self, text: impl Display) -> String {
        match self {
            Self::Operator => text.to_string(),
            Self::Stranger => HIDDEN.to_owned(),
        }
    }

    /// A tag, as this reader gets it.
    pub(crate) fn tag(self, tag: &str) -> String {
        match self {
            Self::Operator => tag.to_owned(),
            Self::Stranger => template_of_tag(tag).unwrap_or(HIDDEN).to_owned(),
        }
    }
}

/// The most specific tag in an attribute or a derive that fits.
fn template_of_tag(tag: &str) -> Option<&'static str> {
    static DECLARED: LazyLock<Vec<(String, TagTemplate)>> = LazyLock::new(declared_tags);
    let wanted = TagTemplate::exact(tag);
    // The test of the start spares most templates the slow comparison.
    let starts_alike = |written: &str| tag.starts_with(written.split(['{', '}']).next().unwrap_or_default());
    let fitting =
        DECLARED.iter().find(|(written, template)| starts_alike(written) && template.meets(&wanted));
    fitting.map(|(written, _)| written.as_str())
}

/// The tags in the source code. Those with the most fixed text come first.
fn declared_tags() -> Vec<(String, TagTemplate)> {
    let mut written: Vec<&str> = Vec::new();
    for site in submitted::functions() {
        written.extend(site.tag_templates().iter().chain(site.module_tags()));
    }
    for write in submitted::invalidators() {
        written.extend(write.tags());
    }
    let mut rows = Vec::new();
    for entity in submitted::entities() {
        written.extend(entity.tags().iter().copied().chain(entity.collection()));
        rows.push(format!("{}:{{id}}", entity.entity()));
    }
    let written = rows.iter().map(String::as_str).chain(written);
    let mut all: Vec<_> = written.map(|tag| (tag.to_owned(), TagTemplate::new(tag))).collect();
    // A computed tag fits everything, and so says nothing.
    all.retain(|(_, template)| !template.is_unknown());
    all.sort_by_cached_key(|(_, template)| std::cmp::Reverse(template.fixed_text().len()));
    all
}
