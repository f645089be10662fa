//! Invalidations outside of transactions, which also reach other processes through the outbox.

use std::sync::Arc;

use hydracache_runtime::Error;

use super::driver::{BeginTransaction, DriverTransaction};
use crate::cache::DbCache;
use crate::error::Result;
use crate::outbox::{OutboxBatch, OutboxRecord};

impl DbCache {
    /// As [`with_outbox`](Self::with_outbox), and also writes the invalidations outside of transactions to
    /// the outbox, such as those of [`invalidate_entity`](Self::invalidate_entity).
    ///
    /// Each of them is a transaction of its own on `pool`, which runs in the tokio runtime of the caller.
    /// Await the result to know that it has succeeded.
    ///
    /// ```
    /// # #[cfg(feature = "sqlx-postgres")]
    /// # async fn example(pool: hydracache_db::sqlx::sqlx::PgPool) -> hydracache_runtime::CacheResult<()> {
    /// use hydracache_db::{DbCache, HydraCache};
    ///
    /// let users = DbCache::new(HydraCache::local().build(), "users").with_outbox_on(&pool);
    /// // Other processes that follow the outbox load the user again, too.
    /// users.invalidate_entity_named("user", 42).await?;
    /// # Ok(())
    /// # }
    /// ```
    #[must_use = "only the returned handle writes the outbox"]
    pub fn with_outbox_on<P>(self, pool: &P) -> Self
    where
        P: Clone + Send + Sync + 'static,
        for<'p> &'p P: BeginTransaction,
    {
        let (db, pool) = (self.with_outbox(), pool.clone());
        let notifier = db.shared_notifier().expect("it was just set");
        db.publishing(Arc::new(move |list| {
            let (pool, batch) = (pool.clone(), OutboxBatch::new(OutboxRecord::of_list(&list), &notifier));
            Box::pin(
                async move { write(&pool, batch).await.map_err(|error| Error::Backend(error.to_string())) },
            )
        }))
    }
}

async fn write<B: BeginTransaction>(on: B, batch: OutboxBatch) -> Result<()> {
    let mut transaction = on.begin_transaction().await?;
    transaction.write_outbox(batch).await?;
    transaction.commit().await
}
