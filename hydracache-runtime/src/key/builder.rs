//! A builder for keys.

use super::case_variant::HasCaseVariants;
use super::{CacheKey, KeySegment, SegmentWriter};

/// Builds a [`CacheKey`] from segments. Each segment is escaped, so two different lists of segments never
/// give the same key.
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as key; }
/// use hydracache::key::CacheKeyBuilder;
///
/// let key = CacheKeyBuilder::new().tenant(7).entity("user", 42).segment("avatar").build();
/// assert_eq!(key.as_str(), "tenant:7:user:42:avatar");
/// ```
#[derive(Debug, Clone, Default)]
#[must_use = "call `build` to get the key"]
pub struct CacheKeyBuilder {
    text: String,
    /// Whether there is a segment. The text does not show that, because a segment may be empty.
    begun: bool,
    has_case_variants: bool,
}

impl CacheKeyBuilder {
    /// An empty key.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds one segment.
    pub fn segment(mut self, value: impl KeySegment) -> Self {
        if self.begun {
            self.text.push(':');
        } else {
            // Most keys then need one allocation.
            self.text.reserve(32);
        }
        self.begun = true;
        let mut out = SegmentWriter::heap(&mut self.text);
        value.write_segment(&mut out);
        self.has_case_variants |= out.has_case_variants();
        self
    }

    /// Adds the two segments `name` and `id`.
    pub fn entity(self, name: &str, id: impl KeySegment) -> Self {
        self.segment(name).segment(id)
    }

    /// Adds the two segments `tenant` and `id`.
    pub fn tenant(self, id: impl KeySegment) -> Self {
        self.entity("tenant", id)
    }

    /// The finished key.
    pub fn build(self) -> CacheKey {
        CacheKey(self.text.into(), HasCaseVariants(self.has_case_variants))
    }

    /// The finished key as text.
    pub fn build_string(self) -> String {
        self.text
    }
}
