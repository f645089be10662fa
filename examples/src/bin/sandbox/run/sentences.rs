//! Why a read went as it did, for somebody who is new to caches.

use crate::document::{Step, Via};
use crate::world::quoted;

/// `reason` is a word of the actuator's route `explain`.
pub(super) fn miss(who: &str, key: &str, reason: Option<&str>) -> String {
    let because = match reason {
        Some("expired") => "the time to live of its entry has ended",
        Some("evicted") => "its entry was evicted to make room",
        Some("invalidated") => "it was invalidated",
        Some("overtaken") => "an invalidation overtook its last load",
        Some("not_stored") => "the last result was not kept",
        Some("error") => "its last load failed",
        Some("hidden") => "a running write hides its entry",
        Some("bypassed") => "this call bypasses the cache",
        Some("no_lease") => "a node without a lease must not trust its own memory",
        _ => "nothing is stored under this key",
    };
    format!("{who} asks for `{key}`, and the cache has no answer (a miss), because {because}.")
}

/// An answer in a few words, for the picture.
pub(super) fn label(step: &Step, value: Option<&str>, source: &str) -> String {
    let value = quoted(value);
    match source {
        "loader" if step.via() == Via::Hand => format!("stores {value}"),
        "stale" => format!("stale {value}"),
        "joined" => format!("shares {value}"),
        "tier" => format!("{value} from Redis"),
        "owner" => format!("{value} from owner"),
        _ => format!("gets {value}"),
    }
}

/// `other` is what the source has now, if that differs from the answer.
pub(super) fn answer(
    step: &Step,
    value: Option<&str>,
    source: &str,
    other: Option<&str>,
    outdated: bool,
) -> String {
    let is_manual = step.via() == Via::Hand;
    let how = match source {
        "cache" => "from the cache (a hit), without asking the source",
        "stale" => "from an expired entry, which the options allow until a new value is there",
        "joined" => "by sharing the load of another caller",
        "tier" => "from Redis, where an earlier load has left it",
        "owner" => "from the node that owns the key",
        _ if is_manual => "from the load, and hand-written code stores it in the cache",
        _ => "from the load",
    };
    let remark = match other {
        Some(other) if outdated => format!(", but the right answer is “{other}”"),
        Some(other) if is_manual => format!(", unaware that the source says “{other}” by now"),
        Some(_) => ", which is fair: that was the value when the question was asked".to_owned(),
        None => String::new(),
    };
    format!("{} gets {} {how}{remark}.", step.caller(), quoted(value))
}
