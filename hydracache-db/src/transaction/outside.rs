//! Invalidations outside of transactions, which also reach other processes through the outbox.

use std::sync::Arc;

use hydracache_runtime::CommitList;
use hydracache_runtime::db_support::{ProblemKind, problems_of, publish_too, report};

use super::driver::{BeginTransaction, OutboxWriter, outbox_writer};
use crate::cache::DbCache;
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
        let db = self.with_outbox();
        let notifier = db.shared_notifier().expect("it was just set");
        let write = outbox_writer::<P>(pool.clone());
        db.publishing(Arc::new(move |list| write(OutboxBatch::new(OutboxRecord::of_list(&list), &notifier))))
    }
}

/// For a transaction that is committed inside a write. The targets from the write's result come too late for
/// that commit, so `write` gives them their own.
pub(super) fn write_late_targets(list: &CommitList, db: &DbCache, write: OutboxWriter) {
    let Some(notifier) = db.shared_notifier() else { return };
    let cache = db.cache().clone();
    list.set_late_outbox(move |late, applied| {
        publish_too(&cache, applied, write(OutboxBatch::new(OutboxRecord::of_list(&late), &notifier)))
    });
}

/// A borrowed connection allows no second transaction. So its commit carries all that the results of the
/// running writes could name.
pub(super) fn add_any_late_target(records: &mut Vec<OutboxRecord>, list: &CommitList, db: &DbCache) {
    for (place, widest) in list.of_any_late_target() {
        let mut further = OutboxRecord::of_list(&widest);
        further.retain(|record| !records.contains(record));
        if !further.is_empty() {
            report!(
                problems_of(db.cache()),
                ProblemKind::MissedOutbox,
                &place.to_string(),
                "the write at {place} has committed on a borrowed connection before it had its result"
            );
        }
        records.extend(further);
    }
}
