//! The records of a key under other names than the load's own, which the load outdates.

use bytes::Bytes;

use super::Target;
use crate::entry::encoding::Envelope;
use crate::sharing::tier_protocol::search::{CommonRecord, MOST_PATHS};
use crate::sharing::tier_storage::{Record, Token};

impl Target {
    /// The value under the common name, for an overwrite that stores `payload` under the name `own`. It is
    /// invalid then, but would take the room of others. `None` if the tier erases it anyway, see `erase.rs`.
    pub(super) async fn common_record(&self, own: &str, payload: &Bytes) -> Option<CommonRecord> {
        if self.tier.client.config.tier.stored_values().is_some() {
            return None;
        }
        let (_, with_type) = self.tier.client.names.parts_of(own)?;
        let (_, key) = with_type.split_once(':')?;
        let fingerprint = Envelope::open(payload).ok()?.fingerprint;
        let name = self.tier.value_names.common(fingerprint, key).filter(|name| name != own)?;
        let (stored, _) =
            self.tier.slow_values.fetch_unless_slow(&name, &[self.tier.client.names.all()]).await?;
        let is_value = matches!(Record::read(&stored), Some(Record::Value(_)));
        is_value.then(|| CommonRecord { name, token: Token::of(&stored) })
    }

    /// Removes the values of the key that a miss would try after the one with the name `own`.
    /// Stops at the first call of the tier that fails.
    pub(super) async fn remove_moved(&self, family: u64, key: &str, own: &str) {
        let Some(types) = self.tier.types.first().await else { return };
        let all = types.of_family(family);
        let paths = all.map(|other| self.tier.value_names.own_and_common(other, key));
        let others = paths.filter(|names| names.iter().all(|name| name != own)).take(MOST_PATHS);
        for name in others.flatten().collect::<Vec<_>>() {
            let Ok(read) = self.tier.client.read_record(&name).await else { return };
            let Some((stored, _)) = read else { continue };
            let removed = self.tier.client.replace(&name, &Token::of(&stored), None).await;
            if removed.is_err() {
                return;
            }
        }
    }
}
