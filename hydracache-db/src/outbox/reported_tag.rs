//! The spellings of a tag that a trigger has made of several columns.

#[cfg(feature = "sqlx")]
use hydracache_runtime::Tag;

/// The most parts between colons in such a tag. Its case variants multiply with each part.
pub(crate) const MAX_SEGMENTS: usize = 8;

/// The tags that an attribute writes if any of the columns ignore case, and the others do not.
#[cfg(feature = "sqlx")]
pub(super) fn case_variants_by_segment(tag: &str) -> Vec<Tag> {
    if tag.split(':').count() > MAX_SEGMENTS {
        return Vec::new();
    }
    // Each variant of a segment begins with a colon, because it is derived as that of an id without a name.
    let mut all = vec![String::new()];
    for segment in tag.split(':') {
        let variants = Tag::from(format!(":{segment}")).with_case_variants();
        all =
            all.iter().flat_map(|start| variants.iter().map(move |next| format!("{start}{next}"))).collect();
    }
    all.iter().map(|variant| Tag::from(&variant[1..])).collect()
}
