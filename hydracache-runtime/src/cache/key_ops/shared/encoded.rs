//! Reads and writes of values as bytes.

use bytes::Bytes;

use crate::base::error::{CacheResult, ErrorKind};
use crate::cache::key_ops::KeyOps;
use crate::engine::{FillToken, WriteKind};
use crate::entry::Unfinished;
use crate::entry::encoded::of_bytes;
use crate::entry::encoding::Envelope;
use crate::entry::options::CacheOptions;
use crate::invalidation::receipt::WriteReceipt;
use crate::problem::ProblemKind;
use crate::sharing::codec;

impl KeyOps<'_> {
    /// The value as bytes. Encodes it on the first call.
    pub(crate) fn get_encoded(&self, text: &str) -> CacheResult<Option<Bytes>> {
        self.counted(text, |_, entry| {
            if entry.stored.is_failure() {
                return Ok(None);
            }
            let encoded = entry.encoded(codec(self.engine));
            // A memory-only value has another kind of error, which is no problem of the program.
            if let Err(error) = &encoded
                && error.kind() == ErrorKind::Encode
            {
                self.report_problem(ProblemKind::NotShared, error);
            }
            encoded.map(Some).map_err(|error| error.about(text))
        })
    }

    pub(crate) fn put_encoded(&self, text: &str, bytes: Bytes, options: &CacheOptions) -> WriteReceipt {
        // Damaged bytes are not a new value, so the stored one stays.
        match self.checked_bytes(text, bytes) {
            Ok(new) => self.put_new(WriteKind::SourceChanged, text.into(), options, new),
            Err(error) => WriteReceipt::new(Err(error)),
        }
    }

    pub(crate) fn fill_encoded(
        &self,
        token: &FillToken,
        bytes: Bytes,
        options: &CacheOptions,
    ) -> CacheResult<bool> {
        self.fill_new(token, options, self.checked_bytes(token.key(), bytes)?)
    }

    /// The value of encoded bytes, or an error if their envelope is damaged. The value itself is decoded by
    /// its first read.
    fn checked_bytes(&self, key: &str, bytes: Bytes) -> CacheResult<Unfinished> {
        Envelope::open(&bytes).map_err(|error| error.about(key))?;
        Ok(of_bytes(bytes, self.engine.config().sharing.codec.clone()))
    }
}
