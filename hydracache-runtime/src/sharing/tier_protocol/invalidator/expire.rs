//! `expire` keeps a value for its stale window, as in memory.
//!
//! The marker of the key changes, which ends older loads and all that was made of the value. If no other
//! write has overlapped, the value is stored again under the new marker, as one that has just expired.

use std::time::Duration;

use bytes::Bytes;
use futures_util::future::{join_all, try_join_all};

use super::Invalidator;
use crate::base::error::CacheResult;
use crate::base::time::clock::nanos;
use crate::invalidation::CacheInvalidation;
use crate::lease::Marker;
use crate::sharing::tier_protocol::overwrite::KeyChange;
use crate::sharing::tier_storage::{History, Record, Token, Value};

/// In place of [`History::replaced_body`], for such a value.
pub(in crate::sharing::tier_protocol) const EXPIRED: u64 = u64::MAX;

/// A margin in nanoseconds, because a server rounds the time that a value has left to milliseconds.
const ROUNDING: u64 = 2_000_000;

/// A record that is going to be stored again.
struct Expiring {
    name: String,
    token: Token,
    left: Duration,
    history: History,
    markers: Vec<(String, Marker)>,
    payload: Bytes,
}

impl Invalidator {
    /// Keeps the values of the keys that `message` expires. The markers that this has changed are taken out
    /// of `markers`, because a second change would end the kept values.
    pub(super) async fn keep_expired(&self, message: &CacheInvalidation, markers: &mut Vec<String>) {
        let all = message.each();
        let mut expiring = Vec::new();
        for one in all {
            let CacheInvalidation::Expire(key) = one else { continue };
            let own: Vec<_> = self.client.names.of_key(key).collect();
            // If the same message also removes the key, its value must not stay.
            let is_removed = all.iter().any(|other| {
                matches!(other, CacheInvalidation::Key(_))
                    && self.client.names.of_invalidation(other).iter().any(|marker| own.contains(marker))
            });
            if !is_removed {
                expiring.push(self.expire(key, own));
            }
        }
        let changed = join_all(expiring).await;
        markers.retain(|marker| !changed.iter().flatten().flatten().any(|done| done == marker));
    }

    /// Changes the markers of a key, whose names are `own`. Stores its value of each build again, as an
    /// expired one.
    ///
    /// Returns `own` if that change is done. After `None`, the caller changes the markers as usual, which
    /// ends the values.
    async fn expire(&self, key: &str, own: Vec<String>) -> Option<Vec<String>> {
        let names = self.value_names.in_all_builds(&self.types.known().await, key);
        let found =
            try_join_all(names.into_iter().map(|name| self.read_expiring(name, &own[0]))).await.ok()?;
        let all: Vec<_> = found.into_iter().flatten().collect();
        let before = all.first()?.markers.clone();
        let mut after = before.clone();
        if self.overwrites.change_key_from(key, &mut after).await != KeyChange::Alone {
            return None;
        }
        for mut value in all {
            for marker in &mut value.markers {
                // A record with another marker has missed an invalidation of the key, and stays invalid.
                if let Some(at) = before.iter().position(|seen| seen == marker) {
                    marker.1 = after[at].1;
                }
            }
            self.store_expired(value).await;
        }
        Some(own)
    }

    /// The value under a name, if it has a stale window and the current marker `of_key`.
    async fn read_expiring(&self, name: String, of_key: &String) -> CacheResult<Option<Expiring>> {
        let read =
            self.client.call(self.client.config.tier.read(Some(&name), std::slice::from_ref(of_key))).await?;
        let Some((stored, left)) = read.value else { return Ok(None) };
        let Some(Record::Value(Value { history: Some(history), markers, payload })) = Record::read(&stored)
        else {
            return Ok(None);
        };
        // The new marker would bring back a value that an earlier invalidation of the key has ended.
        let is_current = markers.iter().any(|(name, seen)| name == of_key && Some(*seen) == read.markers[0]);
        let has_stale_window = history.fresh_for != history.kept_for;
        if !is_current || !has_stale_window {
            return Ok(None);
        }
        Ok(Some(Expiring { name, token: Token::of(&stored), left, history, markers, payload }))
    }

    async fn store_expired(&self, Expiring { name, token, left, mut history, markers, payload }: Expiring) {
        // The value has been fresh until a moment ago. The margin keeps a reader from finding it fresh.
        let age = history.kept_for.saturating_sub(nanos(left).saturating_add(ROUNDING));
        history.fresh_for = history.fresh_for.min(age);
        history.replaced_body = EXPIRED;
        let record = history.write(&markers, &payload, self.client.config.compress_from);
        // If this fails, only the stale value is lost: the markers are changed.
        drop(self.client.replace(&name, &token, Some((record, left))).await);
    }
}
