//! The rule: **a process takes a stored value only if its own definition would have stored it, with at least
//! these tags.** Loads, `find` and `get` all ask here.
//!
//! 1. The record says which bodies have made the value. Its *note* adds the cache and the [`Terms`].
//!    [`Identity`] compares them with those of this process.
//! 2. The reader applies its own `unless`, `none` and tags to the decoded value.
//!
//! A record of an earlier release has no note, and may lack markers that this release adds by itself, such as
//! those of entities. It is used as long as the tier knows of no change of them.

use std::collections::BTreeSet;
use std::iter;

use foldhash::HashSet;

use super::SecondTier;
use super::found::FoundInTier;
use super::record_of::Origin;
use super::search::OF_PUT;
use crate::base::error::Error;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::dependency::{Kind, Name};
use crate::engine::{Engine, EntrySettings};
use crate::entry::Unfinished;
use crate::entry::encoding::note;
use crate::entry::value::Format;
use crate::key::in_all_versions;
use crate::key::tag::{EntryTags, Reserved, unreliable};
use crate::load::value_hook::{EntryOverrides, ValueHook};
use crate::sharing::identity::{Identity, lacks_version};
use crate::sharing::terms::Terms;
use crate::sharing::tier_storage::Value;

/// Step 2. Returns the tags that the record needs, or `None` if the reader refuses its value.
pub(super) type Takes<'a> = &'a mut (dyn FnMut(&FoundInTier) -> Option<EntryTags> + Send);

/// A decoded value, and what the hook of its reader says about it.
pub(crate) type Taken = (Unfinished, Option<EntryOverrides>);

/// A reader that knows the type of the value.
pub(crate) struct Taker<'a> {
    pub(crate) format: &'a Format,
    pub(crate) settings: EntrySettings,
    pub(crate) hook: Option<&'a ValueHook>,
    /// A value that is not `None` would bring tags.
    pub(crate) expects_tags: bool,
    pub(crate) on_unreadable: &'a (dyn Fn(&Error) + Sync),
}

impl Taker<'_> {
    /// Decodes the value into `taken`, and runs the hook of the reader on it. Returns the tags that the
    /// record needs, or `None` if the value cannot be decoded or the hook refuses it.
    pub(crate) fn take(
        &self,
        tier: &SecondTier,
        engine: &Engine,
        found: &FoundInTier,
        taken: &mut Option<Taken>,
    ) -> Option<EntryTags> {
        if is_unfollowed(tier, engine, found) {
            return None;
        }
        let decoded =
            self.format.decode(&found.payload, crate::sharing::codec(engine), self.settings.version);
        let value = match decoded {
            Ok(value) => value,
            Err(error) => {
                (self.on_unreadable)(&error);
                tier.client.record_unreadable();
                return None;
            }
        };
        let overrides = self.hook.map(|hook| hook.call(value.value()));
        let (_, overrides) = taken.insert((value, overrides));
        // A reader without a hook takes each value, and adds no tags.
        let Some(overrides) = overrides else { return Some(EntryTags::default()) };
        overrides.allow_for_age(found.life);
        overrides.tags_of_record(engine, self.settings.absent, self.expects_tags)
    }
}

/// Whether a feed misses the changes of the value, or of one that it was made of. A process that does not
/// know that yet may have stored it.
fn is_unfollowed(tier: &SecondTier, engine: &Engine, found: &FoundInTier) -> bool {
    let unfollowed = &engine.validity.unfollowed;
    let is_missed = |Name { kind, text }: Name| match kind {
        Kind::Tag => unfollowed.has_tag(&text),
        Kind::Namespace => in_all_versions(&text).any(|namespace| unfollowed.has_namespace(&namespace)),
        _ => false,
    };
    unfollowed.exist() && found.markers.iter().flat_map(|(marker, _)| tier.names_of(marker)).any(is_missed)
}

impl SecondTier {
    /// The note for a value in `namespace` whose loader has read `inner`: eight bytes with the label of this
    /// cache (see `siblings.rs`), and then the terms.
    pub(super) fn note(&self, namespace: &str, inner: &[Name], origin: Origin) -> Vec<u8> {
        let mut note = self.value_names.role().label.to_le_bytes().to_vec();
        if origin == Origin::Put && lacks_version(namespace) {
            note.extend(OF_PUT);
        }
        Terms::new(self.cache, namespace, inner).write(&mut note);
        note
    }

    /// Step 1: whether this code and this cache would have stored the value. `namespace` is that of a reader
    /// that can load the value.
    pub(super) fn is_own(&self, value: &Value, key: &str, namespace: &str) -> bool {
        let note = note::of(&value.payload).and_then(<[u8]>::split_first_chunk);
        let identity = Identity {
            terms: note.map(|(_, terms)| Terms::read(terms)),
            definitions: value.history.as_ref().map_or_default(|history| history.definitions.clone()),
        };
        identity.is_own(self.cache, key, namespace)
            && self.value_names.role().may_read(key, note.map(|(label, _)| u64::from_le_bytes(*label)))
    }

    /// Step 2: offers a valid value to the reader. `None` if the reader refuses it, or gives it a tag whose
    /// invalidations the record would not notice.
    pub(super) async fn accept(&self, mut found: FoundInTier, takes: Takes<'_>) -> Option<FoundInTier> {
        let tags = takes(&found)?;
        if unreliable::exist() && self.has_unreliable_tag(&found, &tags) {
            return None;
        }
        if planted(PlantedBug::NoMarkerCheck) {
            return Some(found);
        }
        let mut missing = self.missing_markers(&found, &tags);
        // Only a record of a release without notes may lack these. But no list of 0.1.34 has the marker for
        // writers without its entity.
        let is_recent = |name: &String| {
            self.client.names.tag_of(name).is_some_and(|tag| Reserved::UnknownLists.matches(tag))
        };
        if !missing.iter().all(is_recent) && note::of(&found.payload).is_some() {
            return None;
        }
        missing.extend(self.missing_digests(&found));
        if missing.is_empty() {
            return Some(found);
        }
        let read = self.client.create(&missing).await.ok()?;
        for (name, marker) in missing.into_iter().zip(read.markers) {
            let marker = marker?;
            // An invalidation has made this marker, and may have come after the load of the value.
            if marker.is_change() {
                return None;
            }
            found.markers.push((name, marker));
        }
        found.copy_use = found.copy_use.and(read.lease.as_ref());
        Some(found)
    }

    /// The markers that stand for the keys of `memory_only` functions which the record has in plain text, as
    /// one of 0.1.34 does. A write of this process changes only those.
    fn missing_digests(&self, found: &FoundInTier) -> BTreeSet<String> {
        let markers = found.markers.iter().filter_map(|(name, _)| self.client.names.parts_of(name));
        let keys = markers.filter(|(kind, _)| *kind == "k").map(|(_, key)| key);
        let secret_keys = keys.filter_map(|key| self.client.names.as_secret_key(key));
        let mut missing: BTreeSet<_> =
            secret_keys.flat_map(|key| self.client.names.of_entry(&key, iter::empty())).collect();
        if !missing.is_empty() {
            for (present, _) in &found.markers {
                missing.remove(present);
            }
        }
        missing
    }

    /// Whether a write may have missed the value, or one that it was made of.
    fn has_unreliable_tag(&self, found: &FoundInTier, tags: &EntryTags) -> bool {
        let markers = found.markers.iter().filter_map(|(name, _)| self.client.names.parts_of(name));
        let of_record = markers.filter(|(kind, _)| *kind == "t").map(|(_, tag)| tag);
        of_record.chain(tags.names()).any(unreliable::includes)
    }

    /// The names of the markers that the reader needs and the record lacks. For a record without a note, the
    /// second markers of keys with type arguments are needed too.
    fn missing_markers(&self, found: &FoundInTier, tags: &EntryTags) -> Vec<String> {
        let mut needed = self.client.names.of_tags(&tags.names().collect::<Vec<_>>());
        if note::of(&found.payload).is_none() {
            needed.extend(found.markers.iter().filter_map(|(name, _)| self.client.names.portable(name)));
        }
        if !needed.is_empty() {
            let present: HashSet<&String> = found.markers.iter().map(|(name, _)| name).collect();
            needed.retain(|name| !present.contains(name));
        }
        needed
    }
}
