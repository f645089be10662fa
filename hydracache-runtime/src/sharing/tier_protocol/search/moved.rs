//! Values of a function whose type was in another module when they were stored.
//!
//! The name of a value has the fingerprint of the whole path of its type.
//! The list of types tells which fingerprints are one *family*: they differ only in modules. A miss tries the
//! others of its family, and the shape of the value guards its decoding as usual.

use super::Search;
use crate::entry::encoding::Envelope;
use crate::sharing::tier_protocol::found::FoundInTier;
use crate::sharing::tier_protocol::types::Group;

/// Each earlier path costs a miss one more read.
pub(in crate::sharing::tier_protocol) const MOST_PATHS: usize = 3;

impl Search<'_> {
    /// A valid value of the key, as if it had been stored with `fingerprint`.
    pub(in crate::sharing::tier_protocol) async fn find_moved(
        &self,
        fingerprint: u64,
        type_name: &str,
    ) -> Option<FoundInTier> {
        let family = Group::of(self.reader.key).family(type_name)?;
        let all = self.tier.types.first().await?.of_family(family);
        let others: Vec<_> = all.filter(|other| *other != fingerprint).take(MOST_PATHS).collect();
        for other in others {
            if let Some(mut found) = self.read_valid(other).await {
                // The reader decodes only a value with the fingerprint of its own type.
                found.payload = Envelope { fingerprint, ..Envelope::open(&found.payload).ok()? }.sealed();
                return Some(found);
            }
        }
        None
    }
}
