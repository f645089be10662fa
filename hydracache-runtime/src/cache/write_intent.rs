//! [`WriteIntent`]: cache a value that was just written to the source, safely with concurrent writers.

use serde::Serialize;

use crate::audit::open_intent;
use crate::base::error::CacheResult;
use crate::cache::HydraCache;
use crate::cache::key_ops::KeyOps;
use crate::engine::{Announcement, InDoubtWrite, Intent, Reach};
use crate::entry::options::CacheOptions;
use crate::entry::value::ValueFormat;
use crate::invalidation::CacheInvalidation;
use crate::invalidation::announced::Announced;
use crate::invalidation::receipt::WriteReceipt;

/// A write to the source that is about to happen. Its result will be cached.
///
/// Two callers may write the same row and reach the cache in the opposite order. So take an intent with
/// [`HydraCache::write_intent`] **before** the write, and pass the written value to [`put`](Self::put)
/// afterwards. If another intent, write, load or invalidation of the key came in between, the cache cannot
/// know which value is the latest. It then removes the key instead of storing the value.
///
/// Other caches on the invalidation bus are told to remove the key in any case. Await
/// [`announced`](Self::announced) before the write, so that they also do if this process dies.
///
/// Dropping the intent removes the key, because the write may have happened, and again after the
/// [`abandoned_write_timeout`](crate::LocalBuilder::abandoned_write_timeout). Use [`cancel`](Self::cancel) if
/// it has not.
///
/// ```
/// # async fn example() -> hydracache_runtime::CacheResult<()> {
/// # use hydracache_runtime::{CacheOptions, HydraCache};
/// # async fn rename_in_the_database() -> String { "Ada".to_owned() }
/// let cache = HydraCache::local().build();
/// let intent = cache.write_intent("user:42")?;
/// let user = rename_in_the_database().await;
/// let stored = intent.put(user, CacheOptions::new().tag("users")).await?;
/// assert!(stored, "nobody else wrote it meanwhile");
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
#[must_use = "dropping a write intent removes its key from the cache; call `put` or `cancel`"]
pub struct WriteIntent {
    cache: HydraCache,
    intent: Option<Intent>,
    /// Closes in the message of `put`, or else when the intent is dropped.
    announcement: Announcement,
}

impl WriteIntent {
    pub(crate) fn open(cache: &HydraCache, key: &str) -> CacheResult<Self> {
        let intent = open_intent(&cache.engine, cache.ops().owned_key(key)?);
        let mut announcement = Announcement::default();
        if cache.engine.announcer().is_some() {
            announcement.add(
                &cache.engine,
                &CacheInvalidation::Key(intent.key.as_str().to_owned()),
                Reach::Exact,
            );
            announcement.send();
        }
        Ok(Self { cache: cache.clone(), intent: Some(intent), announcement })
    }

    /// Waits until other processes know of the write. [`Announced`] has an example.
    pub fn announced(&self) -> Announced {
        let mut announced = Announced::new();
        self.announcement.add_confirmations_to(&mut announced);
        announced
    }

    /// Stores the written value. Returns `false` if the key was removed instead, because of a concurrent
    /// change.
    ///
    /// # Errors
    ///
    /// As [`HydraCache::put`]. After an error the key is removed too.
    pub fn put<T: Serialize + Clone + Send + Sync + 'static>(
        mut self,
        value: T,
        options: CacheOptions,
    ) -> WriteReceipt<bool> {
        let ops = KeyOps::raw(&self.cache.engine);
        let Some(intent) = &self.intent else { unreachable!("only methods that end it take it") };
        // Building the entry runs user code (`Serialize`). If that panics, the intent is still in `self`, and
        // its drop removes the key.
        let entry = ops.outcome(intent, value, &ValueFormat::write_only(), &options, None);
        let Some(intent) = self.intent.take() else { unreachable!("it was there just now") };
        ops.close_intent(&intent, entry, std::mem::take(&mut self.announcement))
    }

    /// Closes the intent without a write. The cached value stays.
    pub fn cancel(mut self) {
        if let Some(intent) = self.intent.take() {
            self.cache.engine.writer().cancel_intent(&intent);
        }
    }
}

impl Drop for WriteIntent {
    fn drop(&mut self) {
        if let Some(intent) = self.intent.take() {
            // Nobody has said how the write ended. It may have happened, or may still happen.
            self.cache.engine.writer().give_up_in_doubt(&intent, InDoubtWrite::Failed).fire();
        }
    }
}
