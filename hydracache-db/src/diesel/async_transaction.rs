//! Transactions on connections of `diesel-async`.

use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::pin;
use std::task::Poll;
use std::thread;

use ::diesel::connection::TransactionManagerStatus;
use ::diesel_async::methods::ExecuteDsl;
use ::diesel_async::{AsyncConnection, TransactionManager};
use hydracache_runtime::db_support::masked;

use super::backend::{DieselBackend, insert_statements, may_commit_early};
use super::status::{check_commit_ends_transaction, depth, outer_depth};
use crate::cache::DbCache;
use crate::error::{DbError, Result};
use crate::transaction::{Invalidations, PROBE, wait_for_other_processes};

/// An async closure that runs in a transaction, and whose future is `Send`.
///
/// Every such closure implements it. The trait exists because Rust has no other way to write this bound.
pub trait TransactionBody<A, B, O>:
    AsyncFnOnce(A, B) -> O + FnOnce(A, B) -> <Self as TransactionBody<A, B, O>>::Future
{
    /// The future that the closure returns.
    type Future: Future<Output = O> + Send;
}

impl<F, A, B, O, Fut> TransactionBody<A, B, O> for F
where
    F: AsyncFnOnce(A, B) -> O + FnOnce(A, B) -> Fut,
    Fut: Future<Output = O> + Send,
{
    type Future = Fut;
}

impl DbCache {
    /// Runs an async closure in a transaction of `diesel-async`, commits it, and then applies the
    /// invalidations that the closure has added. See [`transaction`](Self::transaction).
    ///
    /// If the cache has an invalidation bus, it also waits until the bus has confirmed the invalidations. A
    /// failure there is logged and retried by the bus, and is not an error of the transaction: the data is
    /// committed.
    ///
    /// # Errors
    ///
    /// The errors of [`transaction`](Self::transaction).
    ///
    /// # Cancellation
    ///
    /// If the future is dropped during the commit, the invalidations are applied, because the commit may
    /// succeed. If it is dropped earlier, nothing is invalidated. The connection is then still in the
    /// transaction, as with `AsyncConnection::transaction`; a pool discards such a connection.
    ///
    /// ```
    /// # #[cfg(feature = "diesel-async-postgres")]
    /// # mod example {
    /// use hydracache_db::diesel::diesel_async::{AsyncPgConnection, RunQueryDsl};
    /// use hydracache_db::diesel::{DbError, DbCache, diesel};
    ///
    /// async fn rename(users: &DbCache, connection: &mut AsyncPgConnection) -> Result<(), DbError> {
    ///     users
    ///         .transaction_async(connection, async |connection, invalidations| {
    ///             diesel::sql_query("update users set name = 'Grace' where id = 42").execute(connection).await?;
    ///             invalidations.invalidates_entity_named("user", 42);
    ///             Ok(())
    ///         })
    ///         .await
    /// }
    /// # }
    /// ```
    #[allow(clippy::manual_async_fn, reason = "an `async fn` cannot promise that its future is `Send`")]
    pub fn transaction_async<'a, C, R, E, F>(
        &'a self,
        connection: &'a mut C,
        body: F,
    ) -> impl Future<Output = std::result::Result<R, E>> + Send + 'a
    where
        C: AsyncConnection,
        C::Backend: DieselBackend,
        for<'r> F: AsyncFnOnce(&'r mut C, &'r mut Invalidations) -> std::result::Result<R, E>
            + TransactionBody<&'r mut C, &'r mut Invalidations, std::result::Result<R, E>>
            + Send
            + 'a,
        E: From<DbError> + Send + 'a,
        R: Send + 'a,
    {
        async move {
            let outer = outer_depth(status(connection))?;
            let begun = C::TransactionManager::begin_transaction(connection).await;
            begun.map_err(|error| DbError::from_statement("begin", error))?;
            let mut invalidations = Invalidations::new(self, may_commit_early::<C::Backend>());
            let _open = invalidations.collect_writes_on(connection);
            let value = match catch_panic(body(&mut *connection, &mut invalidations)).await {
                Ok(Ok(value)) => value,
                Ok(Err(error)) => {
                    roll_back(connection, &invalidations, outer).await;
                    return Err(error);
                }
                Err(panic) => {
                    roll_back(connection, &invalidations, outer).await;
                    resume_unwind(panic)
                }
            };
            if let Err(error) = prepare_commit(connection, &invalidations, outer).await {
                roll_back(connection, &invalidations, outer).await;
                return Err(error.into());
            }
            invalidations.list.announced().await;
            let pending = invalidations.into_pending_commit();
            let committed = C::TransactionManager::commit_transaction(connection).await;
            wait_for_other_processes(pending.finish(committed.map_err(DbError::from_commit))?).await;
            Ok(value)
        }
    }
}

fn status<C: AsyncConnection>(connection: &mut C) -> &TransactionManagerStatus {
    C::TransactionManager::transaction_manager_status_mut(connection)
}

/// Checks that the commit will end the transaction, and writes the outbox.
async fn prepare_commit<C>(connection: &mut C, invalidations: &Invalidations, outer_depth: u32) -> Result<()>
where
    C: AsyncConnection,
    C::Backend: DieselBackend,
{
    check_commit_ends_transaction(status(connection), outer_depth)?;
    write_outbox(connection, invalidations).await
}

async fn write_outbox<C>(connection: &mut C, invalidations: &Invalidations) -> Result<()>
where
    C: AsyncConnection,
    C::Backend: DieselBackend,
{
    for statement in insert_statements::<C::Backend>(&invalidations.outbox_batch())? {
        let written = ExecuteDsl::execute(statement, connection).await;
        written.map_err(|error| DbError::from_outbox("write_outbox", error))?;
    }
    Ok(())
}

/// Rolls back the transaction and all nested ones. Invalidates if that leaves changes behind. Errors are only
/// logged, because the caller returns the one that caused the rollback.
async fn roll_back<C>(connection: &mut C, invalidations: &Invalidations, outer_depth: u32)
where
    C: AsyncConnection,
    C::Backend: DieselBackend,
{
    if !leaves_changes(connection, invalidations).await {
        invalidations.roll_back();
    } else if let Err(error) = write_outbox(connection, invalidations).await {
        tracing::warn!(error = %masked(&error), "other processes miss the changes that a rollback has left behind");
    }
    while depth(status(connection)) > outer_depth {
        if let Err(error) = C::TransactionManager::rollback_transaction(connection).await {
            tracing::warn!(error = %masked(&error), "cannot roll back a transaction");
            break;
        }
    }
    if invalidations.needs_probe() {
        wait_for_other_processes(invalidations.apply()).await;
    }
}

async fn leaves_changes<C: AsyncConnection>(connection: &mut C, invalidations: &Invalidations) -> bool {
    for statement in if invalidations.needs_probe() { &PROBE[..] } else { &[] } {
        if connection.batch_execute(statement).await.is_err() {
            return true;
        }
    }
    false
}

/// Returns the output of a future, or its panic.
async fn catch_panic<O>(future: impl Future<Output = O>) -> thread::Result<O> {
    let mut future = pin!(future);
    poll_fn(|context| match catch_unwind(AssertUnwindSafe(|| future.as_mut().poll(context))) {
        Ok(Poll::Pending) => Poll::Pending,
        Ok(Poll::Ready(output)) => Poll::Ready(Ok(output)),
        Err(panic) => Poll::Ready(Err(panic)),
    })
    .await
}
