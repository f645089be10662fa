//! Each build has its own records of the functions without a `version`, see
//! [`Audience`](crate::sharing::identity::Audience).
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

use super::Search;
use crate::entry::encoding::note;
use crate::key::definitions::Declared;
use crate::sharing::tier_protocol::LONGEST_TIER_TTL;
use crate::sharing::tier_protocol::found::FoundInTier;
use crate::sharing::tier_storage::{Names, Record, TierRead, Token, Value};

/// The first term in the note of a `put` on a handle. It sorts before all others, and no release asks for it.
pub(in crate::sharing::tier_protocol) const OF_PUT: [u8; 8] = [0; 8];

/// What the common name of a key holds for a reader.
pub(in crate::sharing::tier_protocol) enum Common {
    /// The valid value of a `put`.
    Put(Box<FoundInTier>, CommonRecord),
    /// The valid value is now under the own name.
    Adopted,
    Nothing,
}

/// The record of a `put`, which a load of its key removes as it would replace it.
#[derive(Debug)]
pub(in crate::sharing::tier_protocol) struct CommonRecord {
    pub(in crate::sharing::tier_protocol) name: String,
    pub(in crate::sharing::tier_protocol) token: Token,
}

impl Search<'_> {
    /// Looks under the common name, after `read` has found nothing of use under the name `own`. The markers
    /// of that read serve again. A process that does not know its build has no own name.
    pub(in crate::sharing::tier_protocol) async fn read_common(
        &self,
        fingerprint: u64,
        own: Option<&str>,
        read: &TierRead,
    ) -> Common {
        let Some(name) = self.tier.value_names.common(fingerprint, self.reader.key) else {
            return Common::Nothing;
        };
        // No record is valid without these markers. So the first load of a key needs no second read.
        let lacks_marker = read.markers.iter().take(Names::FIRST_MARKERS).any(Option::is_none);
        if own == Some(name.as_str()) || lacks_marker {
            return Common::Nothing;
        }
        let read_at = self.engine.now();
        let Some((stored, left)) = self.tier.slow_values.fetch_unless_slow(&name, &self.declared[..1]).await
        else {
            return Common::Nothing;
        };
        let Some(Record::Value(value)) = Record::read(&stored) else { return Common::Nothing };
        let is_computed = may_be_computed(&value, self.reader.key);
        let in_common = TierRead { value: Some((stored.clone(), left)), ..read.clone() };
        let Some(found) = self.valid(value, &in_common, read_at).await else {
            return Common::Nothing;
        };
        let record = CommonRecord { name, token: Token::of(&stored) };
        if !is_computed {
            return Common::Put(Box::new(found), record);
        }
        let Some(own) = own else { return Common::Nothing };
        self.tier.types.list(self.reader.key, fingerprint).await;
        // The age of a value follows from the time that it has left, so the move must not add any.
        let left = left.min(LONGEST_TIER_TTL).saturating_sub(self.engine.now().since(read_at));
        self.adopt(&record, stored, left, own, &Token::of_present(read.value.as_ref())).await
    }

    /// Moves a record to the name `own`, in the place of what `replaces` identifies.
    ///
    /// The copy comes first. So the value is always under one of the names, even if a step fails, the caller
    /// is dropped, or another process of this build looks in between.
    async fn adopt(
        &self,
        from: &CommonRecord,
        stored: Bytes,
        left: Duration,
        own: &str,
        replaces: &Token,
    ) -> Common {
        let is_copied =
            matches!(self.tier.client.replace(own, replaces, Some((stored, left))).await, Ok(true));
        if !is_copied {
            return Common::Nothing;
        }
        // Only one process can remove this very record, so only one build keeps it.
        let was_taken = matches!(self.tier.client.replace(&from.name, &from.token, None).await, Ok(false));
        if was_taken {
            drop(self.tier.client.replace(own, &from.token, None).await);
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
