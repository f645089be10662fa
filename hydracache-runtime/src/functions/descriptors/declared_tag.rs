//! The tags of an attribute, as the macro has parsed them.

use super::tag_template::TagTemplate;

/// A tag that an expression or a closure computes: its index among the tags of the attribute, and the string
/// literals in its code.
pub(super) type ComputedTag = (usize, &'static [&'static str]);

/// One element of `tags`.
#[derive(Clone, Copy)]
pub(crate) struct DeclaredTag {
    /// The template, or the source code of a computed tag.
    pub(crate) written: &'static str,
    pub(crate) is_computed: bool,
    /// The template, or the string literals of a computed tag, which are probably templates of its results.
    pub(crate) literals: &'static [&'static str],
}

impl DeclaredTag {
    pub(super) fn all(tags: &'static [&'static str], computed: &[ComputedTag]) -> Vec<Self> {
        let plain = |tag| Self { literals: std::slice::from_ref(tag), written: tag, is_computed: false };
        let mut all: Vec<_> = tags.iter().map(plain).collect();
        for &(at, literals) in computed {
            all[at] = Self { written: tags[at], is_computed: true, literals };
        }
        all
    }

    /// A computed tag can be any string.
    pub(crate) fn template(self) -> TagTemplate {
        if self.is_computed { TagTemplate::starting_with("") } else { TagTemplate::new(self.written) }
    }

    /// Whether this is the tag of one row of the entity, such as `user:{id}`.
    pub(crate) fn is_row_of(self, entity: &str) -> bool {
        self.template() == TagTemplate::row_of(entity)
    }
}
