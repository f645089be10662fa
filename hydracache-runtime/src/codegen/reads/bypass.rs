//! Calls that run their body without the cache.

use super::locate::Located;
use crate::cache::key_ops::KeyOps;
use crate::engine::context::frame;
use crate::event::Count;
use crate::key::{CallKey, Key, Through};
use crate::load::Bypass;

/// Counts a bypass, and begins its record if one is needed. Without a key, the record stands for any key of
/// the function.
#[cold]
pub(in crate::codegen) fn bypass(function: &Located<'_>, key: Option<&CallKey<'_>>) -> Option<Box<Bypass>> {
    let text = match key {
        Some(key) if key.through() == Through::Pool => {
            key.stored().inspect_err(|_| frame::record_unknown_read()).ok().map(Key::as_str)
        }
        // The key of a call on a connection is of no use: a write on the pool names another one.
        _ => None,
    };
    let case_variants = key.and_then(CallKey::tag_of_case_variants);
    bypass_key(&function.ops(), text, case_variants.as_deref())
}

/// Like [`bypass`], for a `refresh`, which must still end the stored value. Without a key, any entry of the
/// function may be the outdated one.
#[cold]
pub(in crate::codegen) fn bypass_refresh(
    function: &Located<'_>,
    key: Option<&CallKey<'_>>,
) -> Option<Box<Bypass>> {
    function.engine.variants().end_case_variants(key.and_then(CallKey::tag_of_case_variants).as_deref());
    let begun = bypass(function, key);
    // A key that is too long has no entry.
    let Ok(key) = key.map(CallKey::stored).transpose() else { return begun };
    Some(Bypass::of_refresh(begun, &function.ops(), key.map(Key::as_str)))
}

/// Like [`bypass`], with the text of the key and the tag that it shares with its case variants.
#[cold]
pub(in crate::codegen) fn bypass_key(
    ops: &KeyOps<'_>,
    key: Option<&str>,
    case_variants: Option<&str>,
) -> Option<Box<Bypass>> {
    ops.count(Count::Bypassed);
    let mut bypass = Bypass::begin(ops, key, None)?;
    bypass.add_tags(case_variants.map(Into::into).as_slice());
    Some(bypass)
}
