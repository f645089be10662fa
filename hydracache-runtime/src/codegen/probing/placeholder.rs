//! Compares the placeholders of tags with what `format!` would write. A hit writes no tags, and so pays
//! nothing.

use std::any::type_name;
use std::fmt::{Display, Write as _};

use crate::base::error::key_preview;
use crate::engine::all_engines;
use crate::functions::checks::tags::may_be_formatted;
use crate::functions::runtime::with_problems;
use crate::key::tag::spelling::{self, Program};
use crate::key::tag::{forms, unreliable};
use crate::key::{KeyBuf, KeySegment};
use crate::problem::{ProblemKind, finding, report};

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
        // The compiler has refused each list that is not behind a type parameter.
        if S::IS_LIST {
            self.push_list(type_name::<S>());
        } else {
            self.push_compared(value, display);
        }
    }

    /// Makes the tag unknown, because a list may stand for a tag for each element.
    #[cold]
    fn push_list(&mut self, list: &str) {
        let name = key_preview(unreliable::name_of(self.as_str()));
        let finding = finding!(
            "a tag `{name}:..` has a `{list}` in a placeholder, so a read with it is not cached, and a write \
             with it flushes the cache",
            fix = "give each element its own tag with a loop in the attribute, or use `Tag::entity` if the \
                   list is one id"
        );
        with_problems(|all| report!(all, ProblemKind::Bypassed, list, finding = &finding));
        self.push_raw(unreliable::unknown().as_str());
    }

    fn push_compared<S: KeySegment + ?Sized>(&mut self, value: &S, display: Option<&dyn Display>) {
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
    tag.push_compared(id, display);
}

/// Records a tag that `format!` would spell differently, because a write with that spelling would miss the
/// entry. `written` is the tag so far, and the value of its last placeholder begins at `start`.
fn compare(written: &str, start: usize, display: Option<&dyn Display>) {
    let Some(display) = display else { return };
    let mut formatted = String::with_capacity(written.len());
    formatted.push_str(&written[..start]);
    let Ok(()) = write!(formatted, "{display}") else { return };
    if formatted != written && !forms::are_same(written, &formatted) {
        spelling::record(written, &formatted, Program { may_format: may_be_formatted, check_entries_again });
    }
}

fn check_entries_again() {
    all_engines().for_each(|engine| engine.validity.check_again());
}
