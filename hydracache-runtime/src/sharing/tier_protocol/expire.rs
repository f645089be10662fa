//! `expire` keeps a value for its stale window, as in memory.
//!
//! The marker of the key changes, which ends older loads and all that was made of the value. If no other
//! write has overlapped, the value is stored again under the new marker, as one that has just expired.

use super::SecondTier;
use crate::base::time::clock::nanos;
use crate::invalidation::CacheInvalidation;
use crate::sharing::tier_storage::{Record, Token, Value};

/// In place of [`History::replaced_body`](crate::sharing::tier_storage::History::replaced_body), for such a
/// value.
pub(super) const EXPIRED: u64 = u64::MAX;

/// A server rounds the time that a value has left to milliseconds.
const ROUNDING: u64 = 2_000_000;

impl SecondTier {
    /// Takes the markers that it has changed out of `markers`.
    pub(super) async fn keep_expired(&self, message: &CacheInvalidation, markers: &mut Vec<String>) {
        let all = message.each();
        let keep = all.iter().filter_map(|one| {
            let CacheInvalidation::Expire(key) = one else { return None };
            let own: Vec<_> = self.names.of_key(key).collect();
            let is_removed = all.iter().any(|other| {
                matches!(other, CacheInvalidation::Key(_))
                    && self.names.of_invalidation(other).iter().any(|marker| own.contains(marker))
            });
            (!is_removed).then(|| self.expire(key, own))
        });
        let changed = futures_util::future::join_all(keep.collect::<Vec<_>>()).await;
        markers.retain(|marker| !changed.iter().flatten().flatten().any(|done| done == marker));
    }

    /// Returns the markers of the key if it has changed them.
    async fn expire(&self, key: &str, own: Vec<String>) -> Option<Vec<String>> {
        for fingerprint in self.types_of(key).await {
            let name = self.name_of_value(fingerprint, self.codec, key)?;
            let mut read = self.call(self.config.tier.read(Some(&name), &own[..1])).await.ok()?;
            let Some((stored, left)) = read.value.take() else { continue };
            let Some(Record::Value(Value { history: Some(mut history), mut markers, payload })) =
                Record::read(&stored)
            else {
                continue;
            };
            let before = read.markers[0]?;
            if !markers.iter().any(|(name, seen)| *name == own[0] && *seen == before) {
                continue;
            }
            // Such a value has no stale window.
            if history.fresh_for == history.kept_for {
                continue;
            }
            if !self.change_key_from(key, &mut markers).await? {
                return None;
            }
            history.fresh_for =
                history.fresh_for.min(history.kept_for.saturating_sub(nanos(left).saturating_add(ROUNDING)));
            history.replaced_body = EXPIRED;
            let record = history.write(&markers, &payload, self.config.compress_from);
            drop(self.replace(&name, &Token::of(&stored), Some((record, left))).await);
            return Some(own);
        }
        None
    }
}
