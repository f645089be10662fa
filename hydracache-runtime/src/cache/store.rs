//! Storing values that do not come from a loader.

use serde::Serialize;

use super::HydraCache;
use crate::base::error::CacheResult;
use crate::cache::write_intent::WriteIntent;
use crate::engine::FillToken;
use crate::entry::options::CacheOptions;
use crate::entry::value::ValueFormat;

/// # Store
///
/// | method | use it for |
/// |---|---|
/// | [`put`](Self::put) | a new value. It invalidates the copies of other processes. |
/// | [`fill_token`](Self::fill_token), then [`fill`](Self::fill) | a value that you read from the source yourself. Take the token before you read. If the key is invalidated in between, `fill` stores nothing. |
/// | [`write_intent`](Self::write_intent), then its [`put`](WriteIntent::put) | a value that you write to the source. Take the intent before you write. If the key changes in between, `put` removes the entry instead. |
impl HydraCache {
    /// Marks the moment before you read the source of `key` yourself. Pass the token to [`fill`](Self::fill)
    /// afterwards.
    ///
    /// ```
    /// # async fn example() -> hydracache_runtime::CacheResult<()> {
    /// # use hydracache_runtime::{CacheOptions, HydraCache};
    /// let cache = HydraCache::local().build();
    /// let token = cache.fill_token("user:42")?;
    /// let user = "Ada".to_owned(); // read from the database
    /// cache.invalidate_key("user:42").await?;
    /// assert!(!cache.fill(&token, user, CacheOptions::new())?, "invalidated since it was read");
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// [`KeyTooLong`](crate::ErrorKind::KeyTooLong).
    pub fn fill_token(&self, key: impl AsRef<str>) -> CacheResult<FillToken> {
        self.ops().fill_token(key.as_ref())
    }

    /// Stores a value that was read after `token` was taken.
    ///
    /// With a [second tier](crate::LocalBuilder::tier) the value stays in this process, and only for one
    /// [`near_lease`](crate::LocalBuilder::near_lease): nobody knows whether another process has invalidated
    /// it since the token was taken. Use [`get_or_load`](Self::get_or_load) to share it.
    ///
    /// Returns `false` and stores nothing if the value may be outdated: the key was written, it is being
    /// loaded, or one of the tags was invalidated since. A write to another key can also have this effect.
    ///
    /// # Errors
    ///
    /// [`ForeignToken`](crate::ErrorKind::ForeignToken) for a token of another cache. Otherwise as
    /// [`put`](Self::put).
    pub fn fill<T: Serialize + Clone + Send + Sync + 'static>(
        &self,
        token: &FillToken,
        value: T,
        options: CacheOptions,
    ) -> CacheResult<bool> {
        self.ops().fill(token, value, &ValueFormat::write_only(), &options)
    }

    /// Announces that the source of `key` is about to be written. Afterwards pass the new value to
    /// [`WriteIntent::put`], which is safe even if others write the same key at the same time.
    ///
    /// # Errors
    ///
    /// [`KeyTooLong`](crate::ErrorKind::KeyTooLong).
    pub fn write_intent(&self, key: impl AsRef<str>) -> CacheResult<WriteIntent> {
        WriteIntent::open(self, key.as_ref())
    }
}
