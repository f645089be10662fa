//! Other processes must not store what an abandoned write may still change either.
//!
//! They are told by a [reserved tag](Reserved::Pause) that names the target. So no format of a message
//! changes, and to an earlier release it is a tag that no entry has.

use crate::engine::Engine;
use crate::invalidation::CacheInvalidation;
use crate::key::tag::Reserved;
use crate::key::tag::forms::STORED_TAG_BYTES;
use crate::key::{secret, whole_segments, without_version};

const OF_TAG: &str = "t:";
const OF_KEYS: &str = "k:";

/// What is left of a tag for the target.
const ROOM: usize = STORED_TAG_BYTES - Reserved::Pause.text().len() - OF_TAG.len();

impl Engine {
    /// Call it before the invalidation of `what` is published.
    pub(super) fn publish_pause(&self, what: &CacheInvalidation) {
        if self.remote().is_some() {
            let tag = [Reserved::Pause.text(), &paused(what)].concat();
            self.publish_change(CacheInvalidation::Tag(tag));
        }
    }

    /// Applies the rest of such a tag. The writer repeats the invalidation when the pause is over.
    pub(super) fn apply_pause(&self, paused: &str) {
        let what = match (paused.strip_prefix(OF_TAG), paused.strip_prefix(OF_KEYS)) {
            (Some(tag), _) => CacheInvalidation::Tag(tag.to_owned()),
            (_, Some(keys)) => CacheInvalidation::Prefix(keys.to_owned()),
            (None, None) => return,
        };
        self.pause_storing(&what);
    }
}

/// The target, or a wider one if its text is too long or must not be sent in a tag.
fn paused(what: &CacheInvalidation) -> String {
    if let CacheInvalidation::Tag(tag) = what {
        if tag.len() <= ROOM {
            return [OF_TAG, tag].concat();
        }
        return [OF_TAG, Reserved::Start.text(), &tag[..tag.floor_char_boundary(128)]].concat();
    }
    let keys = without_version(whole_segments(what.text().unwrap_or_default()));
    let function = keys.split(':').next().unwrap_or_default();
    let sent = if keys.len() <= ROOM && !secret::is_secret(None, function) { &keys } else { function };
    [OF_KEYS, if sent.len() <= ROOM { sent } else { "" }].concat()
}
