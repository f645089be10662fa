//! Each build has its own records of the functions without a `version`, see [`Audience`].
//!
//! So such a key has two names. Loads lock and store the *own* name, which includes the build. The *common*
//! name is read after a miss, and may hold:
//!
//! | a record of | which a build |
//! |---|---|
//! | a `put` | uses where it is |
//! | 0.1.34 or earlier, or a cache with `keep_across_builds` | moves to its own name, so that no other build uses it afterwards |

use std::time::Duration;

use bytes::Bytes;

use super::found::{FoundInTier, Reader};
use super::types::{Group, hour_in};
use super::{LONGEST_TIER_TTL, SecondTier};
use crate::engine::Engine;
use crate::entry::encoding::{Envelope, note};
use crate::key::definitions::Declared;
use crate::key::version_of;
use crate::sharing::identity::Audience;
use crate::sharing::tier_storage::{Names, Record, TierRead, Token, Types, Value};

/// The first term in the note of a `put` on a handle. It sorts before all others, and no release asks for it.
pub(super) const OF_PUT: [u8; 8] = [0; 8];

/// What the common name of a key holds for a reader.
pub(super) enum Common {
    /// The valid value of a `put`.
    Put(Box<FoundInTier>, CommonRecord),
    /// The valid value is now under the own name.
    Adopted,
    Nothing,
}

/// The record of a `put`, which a load of its key removes as it would replace it.
#[derive(Debug)]
pub(super) struct CommonRecord {
    pub(super) name: String,
    pub(super) token: Token,
}

impl SecondTier {
    /// The name under which a load stores the value of a key. `None` if the value stays in this process.
    pub(super) fn name_of_value(&self, fingerprint: u64, codec: u8, key: &str) -> Option<String> {
        match Audience::of(key, self.config.keeps_across_builds) {
            Audience::AllBuilds => self.common_name(fingerprint, codec, key),
            Audience::Build(build) => self.common_name(fingerprint ^ build, codec, key),
            Audience::ThisProcess => None,
        }
    }

    /// The names that this process reads for a key: the own one, and the common one if that differs.
    pub(super) fn names_of_value(&self, fingerprint: u64, key: &str) -> Vec<String> {
        let own = self.name_of_value(fingerprint, self.codec, key);
        let mut all: Vec<_> = own.into_iter().chain(self.common_name(fingerprint, self.codec, key)).collect();
        all.dedup();
        all
    }

    /// The names that a key may have for each listed type, build and query.
    pub(super) fn names_in_all_builds(&self, types: &Types, key: &str) -> Vec<String> {
        // Only a key with the version 0 can be of a function that states none.
        let may_have_build = version_of(key) == Some("0");
        let builds: Vec<_> = types.builds(hour_in(Duration::ZERO)).filter(|_| may_have_build).collect();
        let mut names = Vec::new();
        let group = Group::of(key);
        for fingerprint in group.types_in(types) {
            let all = builds.iter().map(|build| fingerprint ^ build).chain([fingerprint]);
            names.extend(all.filter_map(|fingerprint| self.common_name(fingerprint, self.codec, key)));
            let marked = group.query_marks_in(types, fingerprint).map(|mark| [key, &mark].concat());
            names.extend(marked.filter_map(|key| self.common_name(fingerprint, self.codec, &key)));
        }
        names
    }

    /// Reads the record with this fingerprint, without waiting for a load.
    pub(super) async fn read_valid(
        &self,
        engine: &Engine,
        fingerprint: u64,
        reader: Reader<'_>,
        markers: &[String],
    ) -> Option<FoundInTier> {
        if self.stays_here(reader.key) {
            return None;
        }
        let name = self.name_of_value(fingerprint, engine.codec().id(), reader.key);
        // The second round reads a record that the first has adopted.
        for _ in 0..2 {
            let read_at = engine.now();
            let read = self.read(name.as_deref(), markers).await.ok()?;
            match read.value.as_ref().map(|(stored, _)| Record::read(stored)) {
                Some(Some(Record::Value(value))) => {
                    if let Some(found) = self.valid(value, reader, (&read, read_at), markers).await {
                        return Some(found);
                    }
                }
                Some(None) => self.record_unreadable(),
                Some(Some(Record::Lock(_))) | None => {}
            }
            match self.read_common(engine, (fingerprint, reader), (name.as_deref(), &read), markers).await {
                Common::Put(found, _) => return Some(*found),
                Common::Adopted => {}
                Common::Nothing => break,
            }
        }
        None
    }

    /// The value under the common name, for an overwrite that stores `payload` under the name `own`. It is
    /// invalid then, but would take the room of others. `None` if the tier erases it anyway, see `erase.rs`.
    pub(super) async fn common_record(&self, own: &str, payload: &Bytes) -> Option<CommonRecord> {
        if self.config.tier.stored_values().is_some() {
            return None;
        }
        let (_, with_type) = self.names.parts_of(own)?;
        let (_, key) = with_type.split_once(':')?;
        let fingerprint = Envelope::open(payload).ok()?.fingerprint;
        let name = self.common_name(fingerprint, self.codec, key).filter(|name| name != own)?;
        let (stored, _) = self.fetch_unless_slow(&name, &[self.names.all()]).await?;
        let is_value = matches!(Record::read(&stored), Some(Record::Value(_)));
        is_value.then(|| CommonRecord { name, token: Token::of(&stored) })
    }

    /// Looks under the common name, after `read` has found nothing of use under the name `own`. The `markers`
    /// of that read serve again. A process that does not know its build has no own name.
    pub(super) async fn read_common(
        &self,
        engine: &Engine,
        (fingerprint, reader): (u64, Reader<'_>),
        (own, read): (Option<&str>, &TierRead),
        markers: &[String],
    ) -> Common {
        let Some(name) = self.common_name(fingerprint, self.codec, reader.key) else {
            return Common::Nothing;
        };
        // No record is valid without these markers. So the first load of a key needs no second read.
        let lacks_marker = read.markers.iter().take(Names::FIRST_MARKERS).any(Option::is_none);
        if own == Some(name.as_str()) || lacks_marker {
            return Common::Nothing;
        }
        let read_at = engine.now();
        let Some((stored, left)) = self.fetch_unless_slow(&name, &markers[..1]).await else {
            return Common::Nothing;
        };
        let Some(Record::Value(value)) = Record::read(&stored) else { return Common::Nothing };
        let is_computed = may_be_computed(&value, reader.key);
        let in_common = TierRead { value: Some((stored.clone(), left)), ..read.clone() };
        let Some(found) = self.valid(value, reader, (&in_common, read_at), markers).await else {
            return Common::Nothing;
        };
        let record = CommonRecord { name, token: Token::of(&stored) };
        if !is_computed {
            return Common::Put(Box::new(found), record);
        }
        let Some(own) = own else { return Common::Nothing };
        self.list(reader.key, fingerprint).await;
        // The age of a value follows from the time that it has left, so the move must not add any.
        let left = left.min(LONGEST_TIER_TTL).saturating_sub(engine.now().since(read_at));
        self.adopt(&record, (stored, left), own, &Token::of_present(read.value.as_ref())).await
    }

    /// Moves a record to the name `own`, in the place of what `replaces` identifies.
    ///
    /// The copy comes first. So the value is always under one of the names, even if a step fails, the caller
    /// is dropped, or another process of this build looks in between.
    async fn adopt(
        &self,
        from: &CommonRecord,
        value: (Bytes, Duration),
        own: &str,
        replaces: &Token,
    ) -> Common {
        let is_copied = matches!(self.replace(own, replaces, Some(value)).await, Ok(true));
        if !is_copied {
            return Common::Nothing;
        }
        // Only one process can remove this very record, so only one build keeps it.
        let was_taken = matches!(self.replace(&from.name, &from.token, None).await, Ok(false));
        if was_taken {
            drop(self.replace(own, &from.token, None).await);
            return Common::Nothing;
        }
        Common::Adopted
    }
}

/// Whether the body of the key's function may have computed a value. The `put` of 0.1.34 looks like a load.
fn may_be_computed(value: &Value, key: &str) -> bool {
    let Some(history) = &value.history else { return true };
    // A value of the manual API does not begin with the definition of the function.
    let maker = history.definitions.first().map(|definition| definition.function);
    let is_of_function = maker == Declared::of(key).map(Declared::function);
    let is_of_put = note::of(&value.payload).and_then(|note| note.get(8..16)) == Some(&OF_PUT[..]);
    is_of_function && !is_of_put
}
