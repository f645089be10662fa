//! [`Search`]: one reader looks for a valid value of one key, under each name that it may have.
//!
//! | file | contains |
//! |---|---|
//! | `validity.rs` | whether a record is valid for the reader |
//! | `builds.rs` | keeps the values of builds apart |
//! | `moved.rs` | finds a value whose type was in another module |

mod builds;
mod moved;
mod validity;

use super::SecondTier;
use super::found::{FoundInTier, Reader};
use crate::engine::Engine;
use crate::sharing::tier_storage::Record;

pub(super) use builds::{Common, CommonRecord, OF_PUT};
pub(super) use moved::MOST_PATHS;

pub(super) struct Search<'a> {
    tier: &'a SecondTier,
    engine: &'a Engine,
    reader: Reader<'a>,
    /// The names of the markers that the reader knows without the value.
    declared: &'a [String],
}

impl<'a> Search<'a> {
    pub(super) fn new(
        tier: &'a SecondTier,
        engine: &'a Engine,
        reader: Reader<'a>,
        declared: &'a [String],
    ) -> Self {
        Self { tier, engine, reader, declared }
    }

    /// Reads the record with this fingerprint, without waiting for a load.
    pub(super) async fn read_valid(&self, fingerprint: u64) -> Option<FoundInTier> {
        if self.tier.value_names.stays_here(self.reader.key) {
            return None;
        }
        let name = self.tier.value_names.own(fingerprint, self.reader.key);
        // The second round reads a record that the first has adopted.
        for _ in 0..2 {
            let read_at = self.engine.now();
            let read = self.tier.client.read(name.as_deref(), self.declared).await.ok()?;
            match read.value.as_ref().map(|(stored, _)| Record::read(stored)) {
                Some(Some(Record::Value(value))) => {
                    if let Some(found) = self.valid(value, &read, read_at).await {
                        return Some(found);
                    }
                }
                Some(None) => self.tier.client.record_unreadable(),
                Some(Some(Record::Lock(_))) | None => {}
            }
            match self.read_common(fingerprint, name.as_deref(), &read).await {
                Common::Put(found, _) => return Some(*found),
                Common::Adopted => {}
                Common::Nothing => break,
            }
        }
        None
    }
}
