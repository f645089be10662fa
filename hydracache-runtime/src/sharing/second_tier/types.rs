//! The name of a value has its type, so `contains_key` must try each type that the key may have. One record
//! of the tier lists them, for groups of keys with the same first segment.

use foldhash::HashMap;
use xxhash_rust::xxh3::xxh3_64;

use super::SecondTier;
use crate::base::error::CacheResult;
use crate::base::time::clock::{Tick, nanos};
use crate::key::without_version;
use crate::nested::name_prefix;
use crate::sharing::tier::{Token, Types};

/// Other processes may change the list at the same time.
const ATTEMPTS: usize = 3;

/// Until when this process need not list a group with a type again.
pub(super) type Listed = HashMap<(u8, u64), Tick>;

pub(super) fn group_of(key: &str) -> u8 {
    xxh3_64(name_prefix(&without_version(key)).as_bytes()).to_le_bytes()[0]
}

impl SecondTier {
    /// Call it before a value is stored.
    pub(super) async fn list_type(&self, group: u8, fingerprint: u64) {
        let (now, max_ttl) = (Tick::of(&self.clock), self.config.max_ttl);
        {
            let mut listed = self.listed_types.lock();
            let until = listed.entry((group, fingerprint)).or_insert(Tick::ALWAYS);
            if now < *until {
                return;
            }
            *until = now.plus(nanos(max_ttl / 2));
        }
        for _ in 0..ATTEMPTS {
            match self.add_to_list(group, fingerprint).await {
                Ok(true) => return,
                Ok(false) => {}
                Err(_) => break,
            }
        }
        // The next value tries again.
        self.listed_types.lock().insert((group, fingerprint), Tick::ALWAYS);
    }

    /// `false` if another process has changed the list meanwhile.
    async fn add_to_list(&self, group: u8, fingerprint: u64) -> CacheResult<bool> {
        let (name, max_ttl) = (self.names.types(), self.config.max_ttl);
        let present = self.call(self.config.tier.read(Some(&name), &[])).await?.value;
        let mut types = present.as_ref().map(|(stored, _)| Types::read(stored)).unwrap_or_default();
        let outlives_values = present.as_ref().is_some_and(|(_, left)| *left > max_ttl + max_ttl / 2);
        if !types.add(group, fingerprint) && outlives_values {
            return Ok(true);
        }
        self.replace(
            &name,
            &Token::of_present(present.as_ref()),
            Some((types.write(), self.config.marker_ttl())),
        )
        .await
    }

    /// The fingerprints of the types that a value of the key may have.
    pub(crate) async fn types_of(&self, key: &str) -> Vec<u64> {
        let stored = self
            .call(self.config.tier.read(Some(&self.names.types()), &[]))
            .await
            .ok()
            .and_then(|read| read.value);
        let mut types = stored.map(|(stored, _)| Types::read(&stored)).unwrap_or_default();
        for (group, fingerprint) in self.listed_types.lock().keys() {
            types.add(*group, *fingerprint);
        }
        types.of(group_of(key)).collect()
    }
}
