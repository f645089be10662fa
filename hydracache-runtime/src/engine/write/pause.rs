//! Other processes must not store what an abandoned write may still change either.
//!
//! They are told by a [reserved tag](Reserved::Pause) that names the target. So no format of a message
//! changes, and to an earlier release it is a tag that no entry has. A second tier sends no messages, so its
//! readers ask for these tags, see `sharing/tier_protocol/pauses.rs`.

use super::in_doubt::InDoubt;
use crate::invalidation::CacheInvalidation;
use crate::key::tag::forms::STORED_TAG_BYTES;
use crate::key::tag::{Reserved, starts};
use crate::key::{secret, whole_segments, without_version};

const OF_TAG: &str = "t:";
const OF_KEYS: &str = "k:";

/// What is left of a tag for the target.
const ROOM: usize = STORED_TAG_BYTES - Reserved::Pause.text().len() - OF_TAG.len();

impl InDoubt<'_> {
    /// Call it before the invalidation of `what` is published.
    pub(super) fn publish_pause(self, what: &CacheInvalidation) {
        if self.engine.remote().is_some() {
            self.engine.writer().publish_change(CacheInvalidation::Tag(pause_tag(what)));
        }
    }

    /// Applies the rest of such a tag. The writer repeats the invalidation when the pause is over.
    pub(super) fn apply_pause(self, paused: &str) {
        if let Some(what) = paused_by(paused) {
            self.pause_storing(&what);
        }
    }
}

/// The tag that pauses a target.
pub(crate) fn pause_tag(what: &CacheInvalidation) -> String {
    [Reserved::Pause.text(), &paused(what)].concat()
}

/// The target in the rest of such a tag.
pub(crate) fn paused_by(rest: &str) -> Option<CacheInvalidation> {
    match rest.strip_prefix(OF_TAG) {
        Some(tag) => Some(CacheInvalidation::Tag(tag.to_owned())),
        None => Some(CacheInvalidation::Prefix(rest.strip_prefix(OF_KEYS)?.to_owned())),
    }
}

/// The target, or a wider one if its text is too long or must not be sent in a tag.
fn paused(what: &CacheInvalidation) -> String {
    if let CacheInvalidation::Tag(tag) = what {
        if tag.len() <= ROOM {
            return [OF_TAG, tag].concat();
        }
        return [OF_TAG, starts::of_head(tag).as_str()].concat();
    }
    let keys = without_version(whole_segments(what.text().unwrap_or_default()));
    let function = keys.split(':').next().unwrap_or_default();
    let sent = if keys.len() <= ROOM && !secret::is_secret(None, function) { &keys } else { function };
    [OF_KEYS, if sent.len() <= ROOM { sent } else { "" }].concat()
}
