//! Finds fields that serde leaves out, in a value that cannot be compared with what its bytes give.
//!
//! A struct that is larger than the fields which it reads has another one. That misses a field which fits
//! into the padding. The derive of an entity sees the attribute itself.
//!
//! These losses are found only if `PartialEq` or `Debug` shows them:
//!
//! - a field that `serialize_with` masks, or that a hand-written implementation, `from` or `transparent`
//!   drops;
//! - a skipped field of an enum variant, or within a flattened field or a type with `tag` or `untagged`;
//! - without `HydraCacheEntity`, a skipped field that fits into the padding, such as a `bool` next to an
//!   `i32` and a `String`, or one alongside `flatten` or `skip_deserializing`;
//! - a skipped field next to or after a field that `skip_serializing_if` has omitted, unless that is an
//!   option, a number, a `bool`, a string or a collection.

use std::fmt;

use super::CodecError;
use super::codec::CacheCodec;
use super::narrow::{Measured, measure};
use super::{Read, debug_text, read_with, serializable, shape};
use crate::base::type_names::{is_only_of_std, paths_outside_std};
use crate::entry::Unfinished;
use crate::entry::shared_anyway::is_shared_anyway;
use crate::key::definitions::StoredEntity;

/// A struct with a field that is not in its bytes.
pub(super) struct Skipped {
    within: Measured,
    /// The name of the field. Only the derive of an entity knows it.
    field: Option<&'static str>,
}

/// Decodes a value of the type `name`, and finds the structs in it that have a skipped field.
pub(super) fn read(
    read_value: Read,
    name: &str,
    bytes: &[u8],
    codec: &dyn CacheCodec,
) -> Result<(Unfinished, Vec<Skipped>), CodecError> {
    // The types of `std` skip no fields.
    if is_only_of_std(name) {
        return Ok((super::read(read_value, bytes, codec)?, Vec::new()));
    }
    let (value, found) = read_and_measure(read_value, name, bytes, codec, &[]);
    let value = value?;
    if found.is_empty() {
        return Ok((value, found));
    }
    // The room may be that of a field with `skip_serializing_if`, so such fields are measured too.
    let omitted = shape::omitted_fields(serializable(&value));
    if omitted.is_empty() {
        return Ok((value, found));
    }
    // If a type refuses the stand-in for such a field, what was measured until then still counts.
    let (_, still_found) = read_and_measure(read_value, name, bytes, codec, &omitted);
    Ok((value, still_found))
}

/// Decodes a value once, with stand-ins for the `omitted` fields. Returns the result, and the structs with a
/// skipped field that the program has not allowed.
fn read_and_measure(
    read_value: Read,
    name: &str,
    bytes: &[u8],
    codec: &dyn CacheCodec,
    omitted: &[&'static str],
) -> (Result<Unfinished, CodecError>, Vec<Skipped>) {
    let mut structs = Vec::new();
    let value = read_with(bytes, codec, &mut |bytes| measure(bytes, read_value, omitted, &mut structs));
    let all = structs.into_iter().filter_map(Skipped::of);
    (value, all.filter(|skipped| !is_shared_anyway(name, skipped.within.path)).collect())
}

/// A type in `cached_type` that may skip a field, and for which `share_anyway` was not called.
pub(super) fn first_unvouched(cached_type: &str) -> Option<&str> {
    paths_outside_std(cached_type).find(|path| !is_shared_anyway(cached_type, path))
}

/// Decodes a value whose writer could not look for skipped fields. Returns an error if it has one.
pub(super) fn read_or_refuse(
    read_value: Read,
    name: &str,
    bytes: &[u8],
    codec: &dyn CacheCodec,
) -> Result<Unfinished, CodecError> {
    let (value, found) = read(read_value, name, bytes, codec)?;
    match found.first() {
        Some(skipped) => Err(CodecError::new(format!("it {skipped}"))),
        None => Ok(value),
    }
}

impl Skipped {
    /// Returns `None` unless the size of the struct, or the derive of an entity, shows a skipped field.
    fn of(within: Measured) -> Option<Self> {
        let mut entities = inventory::iter::<StoredEntity>.into_iter();
        let entity = entities.find(|entity| entity.skipped_field.is_some() && entity.has_path(within.path));
        let field = entity.and_then(|entity| entity.skipped_field);
        if within.has_room || field.is_some() { Some(Self { within, field }) } else { None }
    }

    /// Whether the `Debug` text of the decoded value shows the field, so that it was compared.
    pub(super) fn is_shown_in(&self, text: &str) -> bool {
        let Measured { path, fields, count, .. } = self.within;
        // `Debug` prints the name of a struct without its modules.
        let name = path.rsplit(':').next().unwrap_or_default();
        debug_text::shows_empty_extras(text, name, fields, count)
    }
}

/// The text continues a sentence that begins with the cached type.
impl fmt::Display for Skipped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let field = self.field.map_or_else(|| "a field".to_owned(), |name| format!("the field `{name}`"));
        write!(
            f,
            "may lose {field} of `{0}`, which serde skips; if its default will do, call \
             `hydracache::value::share_anyway::<{0}>()` at start-up",
            self.within.path
        )?;
        // Without the name of the field, only the size of the struct has suggested it.
        if self.field.is_none() {
            f.write_str("; the padding of `repr(C)` looks the same")?;
        }
        Ok(())
    }
}
