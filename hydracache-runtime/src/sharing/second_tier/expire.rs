//! `expire` keeps a value for its stale window, as in memory.
//!
//! The marker of the key changes, which ends older loads and all that was made of the value. If no other
//! write has overlapped, the value is stored again under the new marker, as one that has just expired.

use super::SecondTier;
use crate::base::time::clock::nanos;
use crate::invalidation::CacheInvalidation;
use crate::sharing::tier::{Record, Token, Value};

/// In place of [`History::replaced_body`](crate::sharing::tier::History::replaced_body), for such a value.
pub(super) const EXPIRED: u64 = u64::MAX;

/// A server rounds the time that a value has left to milliseconds.
const ROUNDING: u64 = 2_000_000;

impl SecondTier {
    /// Takes the markers that it has changed out of `markers`.
    pub(super) async fn keep_expired(&self, message: &CacheInvalidation, markers: &mut Vec<String>) {
        let all = message.each();
        let keep = all.iter().filter_map(|one| {
            let CacheInvalidation::Expire(key) = one else { return None };
            let marker = self.names.key(key);
            let is_removed = all.iter().any(|other| {
                matches!(other, CacheInvalidation::Key(_))
                    && self.names.of_invalidation(other).contains(&marker)
            });
            (!is_removed).then(|| self.expire(key, marker))
        });
        let changed = futures_util::future::join_all(keep.collect::<Vec<_>>()).await;
        markers.retain(|marker| !changed.iter().flatten().any(|done| done == marker));
    }

    /// Returns the marker if it has changed it.
    async fn expire(&self, key: &str, marker: String) -> Option<String> {
        for fingerprint in self.types_of(key).await {
            let name = self.names.value(fingerprint, self.codec, key);
            let mut read =
                self.call(self.config.tier.read(Some(&name), std::slice::from_ref(&marker))).await.ok()?;
            let Some((stored, left)) = read.value.take() else { continue };
            let Some(Record::Value(Value { history: Some(mut history), mut markers, payload })) =
                Record::read(&stored)
            else {
                continue;
            };
            let before = read.markers[0]?;
            let Some(own) = markers.iter_mut().find(|(name, seen)| *name == marker && *seen == before) else {
                continue;
            };
            // Such a value has no stale window.
            if history.fresh_for == history.kept_for {
                continue;
            }
            own.1 = self
                .call(self.config.tier.change_from(&marker, before, self.config.marker_ttl()))
                .await
                .ok()??;
            history.fresh_for =
                history.fresh_for.min(history.kept_for.saturating_sub(nanos(left).saturating_add(ROUNDING)));
            history.replaced_body = EXPIRED;
            let record = history.write(&markers, &payload, self.config.compress_from);
            drop(self.replace(&name, &Token::of(&stored), Some((record, left))).await);
            return Some(marker);
        }
        None
    }
}
