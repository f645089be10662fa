//! Transactions on Diesel's own connections.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use ::diesel::connection::{Connection, TransactionManager, TransactionManagerStatus};
use ::diesel::query_dsl::methods::ExecuteDsl;
use hydracache_runtime::db_support::masked;

use super::backend::{DieselBackend, insert_statements, may_commit_early};
use super::status::{check_commit_ends_transaction, depth, outer_depth};
use crate::cache::DbCache;
use crate::error::{DbError, Result};
use crate::transaction::{Invalidations, PROBE, block_for_other_processes};

impl DbCache {
    /// Runs a closure in a transaction, commits it, and then applies the invalidations that the closure has
    /// added.
    ///
    /// It works like `Connection::transaction` of Diesel. If the closure returns an error or panics, the
    /// transaction is rolled back, and nothing is invalidated, unless MySQL
    /// [has already committed](crate::DbTransaction). After it returns, no read in this process returns what
    /// the transaction has invalidated. It also waits until a bus, a second tier or a cluster has confirmed
    /// the invalidations. A failure there is logged and retried, and is not an error of the commit.
    ///
    /// With [`DbCache::with_outbox`], the invalidations are also written to the database, in the same
    /// transaction.
    ///
    /// This function blocks, as Diesel does. In async code, call it in `hydracache::spawn_blocking`.
    ///
    /// # Errors
    ///
    /// The error type `E` can be Diesel's own, [`DbError`], `Box<dyn Error>`, or any type with
    /// `From<DbError>`. The error of the closure is returned unchanged. All others are created from a
    /// [`DbError`] of one of these kinds:
    ///
    /// - [`NestedTransaction`](crate::DbErrorKind::NestedTransaction) if the connection is already in a
    ///   transaction. The closure does not run. That of `begin_test_transaction` does not count: the closure
    ///   then runs in a savepoint, and its targets are invalidated when it is released.
    /// - [`Outbox`](crate::DbErrorKind::Outbox) if the outbox could not be written. The transaction was
    ///   rolled back.
    /// - [`CommitUnknown`](crate::DbErrorKind::CommitUnknown) if the connection broke during the commit, or
    ///   if the commit failed for a reason that Diesel has no name for. It may have succeeded, so the
    ///   invalidations were applied.
    /// - [`NotCommitted`](crate::DbErrorKind::NotCommitted) if the database rejected the commit. Nothing was
    ///   invalidated.
    ///
    /// ```
    /// # #[cfg(feature = "diesel-sqlite")]
    /// # fn example() -> hydracache_db::diesel::Result<()> {
    /// use diesel::prelude::*;
    /// use hydracache_db::diesel::{DbError, DbCache, diesel};
    /// use hydracache::HydraCache;
    ///
    /// let users = DbCache::new(HydraCache::local().build(), "users");
    /// let mut connection = SqliteConnection::establish(":memory:").expect("an in-memory database opens");
    /// users.transaction(&mut connection, |connection, invalidations| {
    ///     diesel::sql_query("create table users (id integer primary key, name text)").execute(connection)?;
    ///     invalidations.invalidates_entity_named("user", 42).invalidates_tag("reports");
    ///     Ok::<_, DbError>(())
    /// })?;
    /// # Ok(())
    /// # }
    /// # #[cfg(feature = "diesel-sqlite")]
    /// # example().unwrap();
    /// ```
    // The bound is not `From<diesel::result::Error>`, as in Diesel: it would lose whether the commit may have
    // succeeded.
    pub fn transaction<C, R, E, F>(&self, connection: &mut C, body: F) -> std::result::Result<R, E>
    where
        C: Connection,
        C::Backend: DieselBackend,
        E: From<DbError>,
        F: FnOnce(&mut C, &mut Invalidations) -> std::result::Result<R, E>,
    {
        let outer = outer_depth(status(connection))?;
        let begun = C::TransactionManager::begin_transaction(connection);
        begun.map_err(|error| DbError::from_statement("begin", error))?;
        let mut invalidations = Invalidations::new(self, may_commit_early::<C::Backend>());
        let _open = invalidations.collect_writes_on(connection);
        // Unwind safe: the rollback resets the connection.
        let value = match catch_unwind(AssertUnwindSafe(|| body(connection, &mut invalidations))) {
            Ok(Ok(value)) => value,
            Ok(Err(error)) => {
                roll_back(connection, &invalidations, outer);
                return Err(error);
            }
            Err(panic) => {
                roll_back(connection, &invalidations, outer);
                resume_unwind(panic)
            }
        };
        if let Err(error) = prepare_commit(connection, &invalidations, outer) {
            roll_back(connection, &invalidations, outer);
            return Err(error.into());
        }
        invalidations.list.announced().wait_blocking();
        let pending = invalidations.into_pending_commit();
        let committed = C::TransactionManager::commit_transaction(connection);
        block_for_other_processes(pending.finish(committed.map_err(DbError::from_commit))?);
        Ok(value)
    }
}

fn status<C: Connection>(connection: &mut C) -> &TransactionManagerStatus {
    C::TransactionManager::transaction_manager_status_mut(connection)
}

/// Checks that the commit will end the transaction, and writes the outbox.
fn prepare_commit<C>(connection: &mut C, invalidations: &Invalidations, outer_depth: u32) -> Result<()>
where
    C: Connection,
    C::Backend: DieselBackend,
{
    check_commit_ends_transaction(status(connection), outer_depth)?;
    write_outbox(connection, invalidations)
}

fn write_outbox<C>(connection: &mut C, invalidations: &Invalidations) -> Result<()>
where
    C: Connection,
    C::Backend: DieselBackend,
{
    for statement in insert_statements::<C::Backend>(&invalidations.outbox_batch())? {
        let written = ExecuteDsl::execute(statement, connection);
        written.map_err(|error| DbError::from_outbox("write_outbox", error))?;
    }
    Ok(())
}

/// Rolls back the transaction and all nested ones. Invalidates if that leaves changes behind. Errors are only
/// logged, because the caller returns the one that caused the rollback.
fn roll_back<C>(connection: &mut C, invalidations: &Invalidations, outer_depth: u32)
where
    C: Connection,
    C::Backend: DieselBackend,
{
    if !leaves_changes(connection, invalidations) {
        invalidations.roll_back();
    } else if let Err(error) = write_outbox(connection, invalidations) {
        tracing::warn!(error = %masked(&error), "other processes miss the changes that a rollback has left behind");
    }
    while depth(status(connection)) > outer_depth {
        if let Err(error) = C::TransactionManager::rollback_transaction(connection) {
            tracing::warn!(error = %masked(&error), "cannot roll back a transaction");
            break;
        }
    }
    if invalidations.needs_probe() {
        block_for_other_processes(invalidations.apply());
    }
}

fn leaves_changes<C: Connection>(connection: &mut C, invalidations: &Invalidations) -> bool {
    invalidations.needs_probe() && PROBE.iter().any(|statement| connection.batch_execute(statement).is_err())
}
