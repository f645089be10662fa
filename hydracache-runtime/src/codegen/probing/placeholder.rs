//! Compares the placeholders of tags with what `format!` would write. A hit writes no tags, and so pays
//! nothing.

use std::fmt::{Display, Write as _};

use crate::functions::checks::tags::may_be_formatted;
use crate::key::tag::{forms, spelling};
use crate::key::{KeyBuf, KeySegment};

/// The value of a placeholder. The inherent method takes precedence over [`NoDisplay`].
#[derive(Debug)]
pub struct Placeholder<'a, T: ?Sized>(pub &'a T);

impl<T: Display + ?Sized> Placeholder<'_, T> {
    /// What `format!` would write.
    pub fn __display(&self) -> Option<&dyn Display> {
        Some(&self.0)
    }
}

/// Selected for all other types.
pub trait NoDisplay {
    /// `format!` cannot write the value.
    fn __display(&self) -> Option<&dyn Display> {
        None
    }
}

impl<T: ?Sized> NoDisplay for Placeholder<'_, T> {}

impl KeyBuf {
    /// Appends a value to a tag, escaped.
    #[doc(hidden)]
    pub fn push_placeholder<S: KeySegment + ?Sized>(&mut self, value: &S, display: Option<&dyn Display>) {
        let start = self.as_str().len();
        self.push_segment(value);
        compare(self.as_str(), start, display);
    }
}

/// Compares the tag of an entity with what `format!` would write for its id. The tag itself is not kept.
pub fn compare_id<S: KeySegment + ?Sized>(entity: &str, id: &S, display: Option<&dyn Display>) {
    let mut tag = KeyBuf::for_tag();
    tag.push_raw(entity);
    tag.push_raw(":");
    tag.push_placeholder(id, display);
}

/// Records a tag that `format!` would spell differently, because a write with that spelling would miss the
/// entry. `written` is the tag so far, and the value of its last placeholder begins at `start`.
fn compare(written: &str, start: usize, display: Option<&dyn Display>) {
    let Some(display) = display else { return };
    let mut formatted = String::with_capacity(written.len());
    formatted.push_str(&written[..start]);
    let Ok(()) = write!(formatted, "{display}") else { return };
    if formatted != written && !forms::are_same(written, &formatted) {
        spelling::record(written, &formatted, may_be_formatted);
    }
}
