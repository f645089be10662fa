//! Each build has its own records of the functions without a `version`, see [`Audience`].
//!
//! So such a key has two names. Loads claim and store the *own* name, which includes the build. The *common*
//! name is read after a miss, and may hold:
//!
//! | a record of | which a build |
//! |---|---|
//! | a `put` | uses where it is |
//! | 0.1.34 or earlier, or a cache with `keep_across_builds` | moves to its own name, so that no other build uses it afterwards |

use super::found::{FoundInTier, Reader};
use super::{LONGEST_TIER_TTL, SecondTier};
use crate::engine::Engine;
use crate::entry::encoding::note;
use crate::key::definitions::Declared;
use crate::sharing::identity::Audience;
use crate::sharing::tier_storage::{Names, Record, TierRead, Token, Value};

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

    /// Reads the record with this fingerprint, without waiting for a load.
    pub(super) async fn read_valid(
        &self,
        engine: &Engine,
        fingerprint: u64,
        reader: Reader<'_>,
        markers: &[String],
    ) -> Option<FoundInTier> {
        let name = self.name_of_value(fingerprint, engine.codec().id(), reader.key)?;
        // The second round reads a record that the first has adopted.
        for _ in 0..2 {
            let read_at = engine.now();
            let read = self.read(Some(&name), markers).await.ok()?;
            match read.value.as_ref().map(|(stored, _)| Record::read(stored)) {
                Some(Some(Record::Value(value))) => {
                    if let Some(found) = self.valid(value, reader, (&read, read_at), markers).await {
                        return Some(found);
                    }
                }
                Some(None) => self.record_unreadable(),
                Some(Some(Record::Claim(_))) | None => {}
            }
            match self.read_common(engine, (fingerprint, reader), (&name, &read), markers).await {
                Common::Put(found, _) => return Some(*found),
                Common::Adopted => {}
                Common::Nothing => break,
            }
        }
        None
    }

    /// The value under the common name, valid or not. A reload outdates it without a look at it.
    pub(super) async fn common_record(&self, fingerprint: u64, key: &str, own: &str) -> Option<CommonRecord> {
        let name = self.common_name(fingerprint, self.codec, key).filter(|name| name != own)?;
        let (stored, _) = self.read(Some(&name), &[]).await.ok()?.value?;
        let is_value = matches!(Record::read(&stored), Some(Record::Value(_)));
        is_value.then(|| CommonRecord { name, token: Token::of(&stored) })
    }

    /// Looks under the common name, after `read` has found nothing of use under the name `own`. The `markers`
    /// of that read serve again.
    pub(super) async fn read_common(
        &self,
        engine: &Engine,
        (fingerprint, reader): (u64, Reader<'_>),
        (own, read): (&str, &TierRead),
        markers: &[String],
    ) -> Common {
        let Some(name) = self.common_name(fingerprint, self.codec, reader.key) else {
            return Common::Nothing;
        };
        // No record is valid without these markers. So the first load of a key needs no second read.
        let lacks_marker = read.markers.iter().take(Names::FIRST_MARKERS).any(Option::is_none);
        if name == own || lacks_marker {
            return Common::Nothing;
        }
        let read_at = engine.now();
        let Ok(TierRead { value: Some((stored, left)), .. }) = self.read(Some(&name), &[]).await else {
            return Common::Nothing;
        };
        let Some(Record::Value(value)) = Record::read(&stored) else { return Common::Nothing };
        let is_computed = may_be_computed(&value, reader.key);
        let in_common = TierRead { value: Some((stored.clone(), left)), ..read.clone() };
        let Some(found) = self.valid(value, reader, (&in_common, read_at), markers).await else {
            return Common::Nothing;
        };
        let token = Token::of(&stored);
        if !is_computed {
            return Common::Put(Box::new(found), CommonRecord { name, token });
        }
        // Only one process can remove this very record, so only one build gets it.
        let is_taken = matches!(self.replace(&name, &token, None).await, Ok(true));
        if !is_taken {
            return Common::Nothing;
        }
        // The age of a value follows from the time that it has left, so the move must not add any.
        let left = left.min(LONGEST_TIER_TTL).saturating_sub(engine.now().since(read_at));
        self.list(reader.key, fingerprint).await;
        let moved = self.replace(own, &Token::of_present(read.value.as_ref()), Some((stored, left))).await;
        if matches!(moved, Ok(true)) { Common::Adopted } else { Common::Nothing }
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
