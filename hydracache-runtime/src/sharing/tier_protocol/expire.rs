//! `expire` keeps a value for its stale window, as in memory.
//!
//! The marker of the key changes, which ends older loads and all that was made of the value. If no other
//! write has overlapped, the value is stored again under the new marker, as one that has just expired.

use super::SecondTier;
use super::overwrite::KeyChange;
use crate::base::time::clock::nanos;
use crate::invalidation::CacheInvalidation;
use crate::sharing::tier_storage::{Record, Token, Value};

/// In place of [`History::replaced_body`](crate::sharing::tier_storage::History::replaced_body), for such a
/// value.
pub(super) const EXPIRED: u64 = u64::MAX;

/// A margin in nanoseconds, because a server rounds the time that a value has left to milliseconds.
const ROUNDING: u64 = 2_000_000;

impl SecondTier {
    /// Keeps the values of the keys that `message` expires. The markers that this has changed are taken out
    /// of `markers`, because a second change would end the kept values.
    pub(super) async fn keep_expired(&self, message: &CacheInvalidation, markers: &mut Vec<String>) {
        let all = message.each();
        let mut expiring = Vec::new();
        for one in all {
            let CacheInvalidation::Expire(key) = one else { continue };
            let own: Vec<_> = self.names.of_key(key).collect();
            // If the same message also removes the key, its value must not stay.
            let is_removed = all.iter().any(|other| {
                matches!(other, CacheInvalidation::Key(_))
                    && self.names.of_invalidation(other).iter().any(|marker| own.contains(marker))
            });
            if !is_removed {
                expiring.push(self.expire(key, own));
            }
        }
        let changed = futures_util::future::join_all(expiring).await;
        markers.retain(|marker| !changed.iter().flatten().flatten().any(|done| done == marker));
    }

    /// Changes the markers of a key, whose names are `own`, and stores its value again as an expired one.
    ///
    /// Returns `own` if that change is done. After `None`, the caller changes the markers as usual, which
    /// ends the value.
    async fn expire(&self, key: &str, own: Vec<String>) -> Option<Vec<String>> {
        for name in self.types_of(key).await.into_iter().flat_map(|of_type| self.names_of_value(of_type, key))
        {
            let mut read = self.call(self.config.tier.read(Some(&name), &own[..1])).await.ok()?;
            let Some((stored, left)) = read.value.take() else { continue };
            let Some(Record::Value(Value { history: Some(mut history), mut markers, payload })) =
                Record::read(&stored)
            else {
                continue;
            };
            let before = read.markers[0]?;
            // The new marker would bring back a value that an earlier invalidation of the key has ended.
            let is_current = markers.iter().any(|(name, seen)| *name == own[0] && *seen == before);
            let has_stale_window = history.fresh_for != history.kept_for;
            if !is_current || !has_stale_window {
                continue;
            }
            let change = self.change_key_from(key, &mut markers).await;
            if change != KeyChange::Alone {
                return None;
            }
            // The value has been fresh until a moment ago. The margin keeps a reader from finding it fresh.
            let age = history.kept_for.saturating_sub(nanos(left).saturating_add(ROUNDING));
            history.fresh_for = history.fresh_for.min(age);
            history.replaced_body = EXPIRED;
            let record = history.write(&markers, &payload, self.config.compress_from);
            // If this fails, only the stale value is lost: the markers are changed.
            drop(self.replace(&name, &Token::of(&stored), Some((record, left))).await);
            return Some(own);
        }
        None
    }
}
