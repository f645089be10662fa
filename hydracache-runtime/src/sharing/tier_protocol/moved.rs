//! Values of a function whose type was in another module when they were stored.
//!
//! The name of a value has the fingerprint of the whole path of its type.
//! The list of types tells which fingerprints are one *family*: they differ only in modules. A miss tries the
//! others of its family, and the shape of the value guards its decoding as usual.

use super::SecondTier;
use super::found::{FoundInTier, Reader};
use super::types::Group;
use crate::engine::Engine;
use crate::entry::encoding::Envelope;
use crate::sharing::tier_storage::{Token, Types};

/// Each earlier path costs a miss one more read.
const MOST_PATHS: usize = 3;

impl SecondTier {
    /// A valid value of the key, as if it had been stored with `fingerprint`.
    pub(super) async fn find_moved(
        &self,
        engine: &Engine,
        (fingerprint, type_name): (u64, &str),
        reader: Reader<'_>,
        markers: &[String],
    ) -> Option<FoundInTier> {
        let family = Group::of(reader.key).family(type_name)?;
        let all = self.first_types().await?.of_family(family);
        let others: Vec<_> = all.filter(|other| *other != fingerprint).take(MOST_PATHS).collect();
        for other in others {
            if let Some(mut found) = self.read_valid(engine, other, reader, markers).await {
                // The reader decodes only a value with the fingerprint of its own type.
                found.payload = Envelope { fingerprint, ..Envelope::open(&found.payload).ok()? }.sealed();
                return Some(found);
            }
        }
        None
    }

    /// Removes the values of the key that a miss would try after the one with the name `own`.
    /// Stops at the first call of the tier that fails.
    pub(super) async fn remove_moved(&self, family: u64, key: &str, own: &str) {
        let Some(types) = self.first_types().await else { return };
        let all = types.of_family(family);
        let paths = all.map(|other| self.names_of_value(other, key));
        let others = paths.filter(|names| names.iter().all(|name| name != own)).take(MOST_PATHS);
        for name in others.flatten().collect::<Vec<_>>() {
            let Ok(read) = self.call(self.config.tier.read(Some(&name), &[])).await else { return };
            let Some((stored, _)) = read.value else { continue };
            let removed = self.replace(&name, &Token::of(&stored), None).await;
            if removed.is_err() {
                return;
            }
        }
    }

    /// The list of types as this process has first read it, so that later misses need no read for it. `None`
    /// if the tier does not answer.
    async fn first_types(&self) -> Option<&Types> {
        if self.first_types.get().is_none() {
            let _ = self.first_types.set(self.read_types().await?);
        }
        self.first_types.get()
    }
}
