//! Without the `sharing` feature, no entry is stored as bytes.

use crate::base::error::Error;
use crate::entry::content::Content;
use crate::entry::value::Format;

#[allow(clippy::unnecessary_wraps, reason = "it can fail with the feature")]
pub(super) fn decode(_: &dyn Content, _: &Format, _: u32) -> Result<(), Error> {
    Ok(())
}

pub(super) fn stored_len(_: &dyn Content) -> Option<usize> {
    None
}
