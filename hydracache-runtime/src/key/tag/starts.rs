//! All tags with one start, for a write that cannot know the rest. See [`Reserved::Start`](super::Reserved).

use super::{forms, implied, in_db};
use crate::key::bytes::find_byte;

/// Whether the invalidation of some tag with this start may reach an entry's tag.
pub(crate) fn covers(start: &str, tag: &str) -> bool {
    forms::may_start_with(tag, start)
        || in_db(tag).is_some_and(|own| forms::may_start_with(own, start))
        || implied::may_follow_from(start, tag)
}

/// The same for any tag with this first segment.
pub(crate) fn covers_segment(start: &str, segment: &str) -> bool {
    // A start without a `:` may end inside the first segment, which is then unknown.
    find_byte(start, b':').is_none_or(|end| segment == &start[..end] || segment == "db")
}
