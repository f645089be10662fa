//! What the driver modules implement for their transactions.

use std::sync::Arc;

use hydracache_runtime::{CacheResult, Error};

use crate::boxed::BoxFuture;
use crate::error::Result;
use crate::outbox::OutboxBatch;

/// A pool or connection on which [`DbCache::begin`](crate::DbCache::begin) can start a transaction.
///
/// The driver modules implement it.
#[diagnostic::on_unimplemented(
    message = "cannot start a transaction on `{Self}`",
    label = "not a pool or connection of an enabled driver",
    note = "pass `&pool` or a connection, for example `&mut *connection` for a pooled one",
    note = "transactions cannot be nested: add the invalidations to the outer transaction, and start that one with `DbCache::begin`",
    note = "enable the feature of the driver in `hydracache-db`, such as `sqlx` or `sea-orm`; for Diesel, use `DbCache::transaction`"
)]
pub trait BeginTransaction: Send {
    /// The transaction type of the driver.
    type Transaction: DriverTransaction;

    /// Commits a transaction that owns its connection, so that the commit can continue when the caller is
    /// dropped. `None` if the transaction borrows its connection.
    #[doc(hidden)]
    const DETACHED_COMMIT: Option<DetachedCommit<Self::Transaction>> = None;

    /// Writes the outbox in further transactions. Only a pool can do that.
    #[doc(hidden)]
    fn outbox_writer(&self) -> Option<OutboxWriter> {
        None
    }

    /// Starts the transaction.
    ///
    /// # Errors
    ///
    /// The errors of the driver, and [`NestedTransaction`](crate::DbErrorKind::NestedTransaction) inside
    /// another transaction: the commit of a nested one commits nothing, and nobody here would see the commit
    /// of the outer one.
    fn begin_transaction(self) -> impl Future<Output = Result<Self::Transaction>> + Send;
}

/// Commits some outbox rows in their own transaction.
pub(crate) type OutboxWriter = Arc<dyn Fn(OutboxBatch) -> BoxFuture<'static, CacheResult<()>> + Send + Sync>;

pub(crate) fn outbox_writer<P>(pool: P) -> OutboxWriter
where
    P: Clone + Send + Sync + 'static,
    for<'p> &'p P: BeginTransaction,
{
    Arc::new(move |batch| {
        let pool = pool.clone();
        Box::pin(
            async move { commit_rows(&pool, batch).await.map_err(|error| Error::Backend(error.to_string())) },
        )
    })
}

async fn commit_rows<B: BeginTransaction>(on: B, batch: OutboxBatch) -> Result<()> {
    let mut transaction = on.begin_transaction().await?;
    transaction.write_outbox(batch).await?;
    transaction.commit().await
}

/// A commit that owns its transaction.
pub(crate) type DetachedCommit<X> = fn(X) -> BoxFuture<'static, Result<()>>;

/// A transaction of a driver, as [`DbTransaction`](crate::DbTransaction) needs it.
///
/// The driver modules implement it.
pub trait DriverTransaction: Send {
    /// The type that runs statements.
    type Connection: ?Sized;

    /// The connection that runs statements in the transaction.
    fn connection(&self) -> &Self::Connection;

    /// The connection that runs statements in the transaction.
    fn connection_mut(&mut self) -> &mut Self::Connection;

    /// Inserts rows into the outbox.
    #[doc(hidden)]
    fn write_outbox(&mut self, batch: OutboxBatch) -> impl Future<Output = Result<()>> + Send;

    /// Whether the database is MySQL or MariaDB, see `early_commit.rs`.
    #[doc(hidden)]
    fn may_commit_early(&self) -> bool {
        false
    }

    /// Whether a statement succeeds.
    #[doc(hidden)]
    fn accepts(&mut self, _sql: &'static str) -> impl Future<Output = bool> + Send {
        std::future::ready(false)
    }

    /// Commits the transaction.
    ///
    /// # Errors
    ///
    /// [`CommitUnknown`](crate::DbErrorKind::CommitUnknown) if the commit may have succeeded. Any other kind
    /// means that it certainly has not.
    fn commit(self) -> impl Future<Output = Result<()>> + Send;

    /// Rolls the transaction back.
    fn rollback(self) -> impl Future<Output = Result<()>> + Send;
}
