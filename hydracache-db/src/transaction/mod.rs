//! Transactions that invalidate after their commit.

mod commit;
mod driver;
mod early_commit;
mod invalidations;
mod outside;

use std::fmt;
use std::marker::PhantomData;
use std::ops::{Deref, DerefMut};

use hydracache_runtime::db_support::{OpenTransaction, adoptable, read_stamp};
use hydracache_runtime::{AtCommit, CommitList, WriteReceipt};

use crate::cache::DbCache;
use crate::error::Result;
use crate::fault_injection::{PlantedBug, planted};
use crate::query::Fills;

#[cfg(feature = "diesel")]
pub(crate) use commit::block_for_other_processes;
pub(crate) use commit::wait_for_other_processes;
#[cfg(any(feature = "sqlx", feature = "sea-orm"))]
pub(crate) use driver::outbox_writer;
pub use driver::{BeginTransaction, DriverTransaction};
pub(crate) use driver::{DetachedCommit, OutboxWriter};
pub(crate) use early_commit::PROBE;
pub use invalidations::Invalidations;
use invalidations::invalidates_methods;

/// A transaction of the driver, with a list of invalidations that its commit applies.
///
/// It dereferences to the driver's connection, which runs the statements. [`commit`](Self::commit) commits
/// first and then invalidates. After a rollback or a refused commit, or if the transaction is dropped,
/// nothing is invalidated, because nothing has changed. A commit with an unknown outcome invalidates.
///
/// An annotated write that gets this connection adds its targets to the list, as with `at = commit(tx)`.
///
/// In MySQL and MariaDB a statement such as `ALTER TABLE` commits, and MyISAM has no transactions. So there
/// [`rollback`](Self::rollback) asks the server whether changes remain, and invalidates if so. A dropped
/// transaction and a refused commit cannot ask. They always invalidate, but do not write the outbox.
///
/// With [`DbCache::with_outbox`], the list is also written to the database in the same transaction. So other
/// processes receive the invalidations, even if this process dies right after the commit.
pub struct DbTransaction<X> {
    /// First, so that it is dropped before the connection is.
    open: OpenTransaction,
    invalidations: Invalidations,
    /// Boxed, because `open` knows the connection by its address, and a pooled one is a part of `X`.
    transaction: Box<X>,
    fills: Fills,
    detached_commit: Option<DetachedCommit<X>>,
    outbox_writer: Option<OutboxWriter>,
    /// `Unpin` follows `X`, so that the box is no promise.
    unboxed: PhantomData<X>,
}

impl DbCache {
    /// Starts a transaction on a pool or connection. Its commit applies the invalidations that are added to
    /// it.
    ///
    /// # Errors
    ///
    /// The errors of the driver, and [`NestedTransaction`](crate::DbErrorKind::NestedTransaction) if the
    /// connection is already in a transaction.
    pub async fn begin<B: BeginTransaction>(&self, on: B) -> Result<DbTransaction<B::Transaction>> {
        // Taken before the transaction can have a snapshot: what it reads is cached as of this moment.
        let since = read_stamp(self.cache());
        let outbox_writer = if self.notifier().is_some() { on.outbox_writer() } else { None };
        let transaction = Box::new(on.begin_transaction().await?);
        let invalidations = Invalidations::new(self, transaction.may_commit_early());
        Ok(DbTransaction {
            open: invalidations.collect_writes_on(transaction.connection()),
            invalidations,
            transaction,
            fills: Fills { cache: self.cache().clone(), since, list: Vec::new() },
            detached_commit: B::DETACHED_COMMIT,
            outbox_writer,
            unboxed: PhantomData,
        })
    }
}

impl<X: DriverTransaction> DbTransaction<X> {
    invalidates_methods!();

    fn pending(&self) -> &Invalidations {
        &self.invalidations
    }

    /// Commits the transaction and then applies its invalidations.
    ///
    /// After it returns, no read in this process returns what the transaction has invalidated. If the cache
    /// has an invalidation bus, `commit` also waits until the bus has confirmed the invalidations. A failure
    /// there is logged and retried by the bus, and is not an error of the commit: the data is committed.
    ///
    /// # Errors
    ///
    /// - [`CommitUnknown`](crate::DbErrorKind::CommitUnknown) if the connection broke during the commit. It
    ///   may have succeeded, so the invalidations were applied.
    /// - [`Outbox`](crate::DbErrorKind::Outbox) if the outbox could not be written. The transaction was
    ///   rolled back.
    /// - Any other error: the transaction was not committed, and nothing was invalidated.
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped during the commit:
    ///
    /// - A transaction that was started on a pool continues to commit in the tokio runtime, and then
    ///   invalidates.
    /// - A transaction that was started on a borrowed connection invalidates at once, because the server may
    ///   still commit. If the server commits later than that, a read in between can cache the old row. An
    ///   [outbox follower](crate::outbox) repairs this: from then on it also applies the rows of its own
    ///   process.
    pub async fn commit(mut self) -> Result<()> {
        if let Err(error) = self.write_outbox().await {
            if !self.leaves_changes().await {
                self.invalidations.roll_back();
            }
            return Err(error);
        }
        let Self { open, invalidations, transaction, fills, detached_commit, .. } = self;
        drop(open);
        let cache = invalidations.db().cache().clone();
        let invalidated = match detached_commit {
            Some(commit) => adoptable(&cache, run_commit(commit(*transaction), invalidations, fills)).await,
            None => run_commit(transaction.commit(), invalidations, fills).await,
        };
        wait_for_other_processes(invalidated?).await;
        Ok(())
    }

    /// Rolls the transaction back. Nothing is invalidated, unless MySQL or MariaDB has already committed.
    ///
    /// # Errors
    ///
    /// The errors of the driver. The transaction is not committed in any case.
    pub async fn rollback(mut self) -> Result<()> {
        if !self.leaves_changes().await {
            self.invalidations.roll_back();
            drop(self.open);
            return self.transaction.rollback().await;
        }
        let written = self.write_outbox().await;
        drop(self.open);
        let rolled_back = self.transaction.rollback().await;
        wait_for_other_processes(self.invalidations.apply()).await;
        rolled_back.and(written)
    }

    async fn write_outbox(&mut self) -> Result<()> {
        let list = &self.invalidations.list;
        let db = self.invalidations.db();
        let batch = match self.outbox_writer.take() {
            _ if !list.has_running_write() => self.invalidations.outbox_batch(),
            Some(writer) => {
                outside::write_late_targets(list, db, writer);
                self.invalidations.outbox_batch()
            }
            None => self.invalidations.outbox_batch_with(|rows| outside::add_any_late_target(rows, list, db)),
        };
        if batch.is_empty() { Ok(()) } else { self.transaction.write_outbox(batch).await }
    }

    async fn leaves_changes(&mut self) -> bool {
        for statement in if self.invalidations.needs_probe() { &PROBE[..] } else { &[] } {
            if !self.transaction.accepts(statement).await {
                return true;
            }
        }
        false
    }

    /// Returns the driver's own transaction and the list of invalidations.
    ///
    /// The caller then finishes both: call [`CommitList::commit`] after the commit, or
    /// [`CommitList::roll_back`]. The outbox is not written, and rows that were read in the transaction are
    /// not cached. Until then, the list hides its targets.
    pub fn into_inner(self) -> (X, CommitList) {
        (*self.transaction, self.invalidations.into_list())
    }

    /// The connection, and the list for values to cache after the commit.
    #[cfg(any(feature = "sqlx", feature = "sea-orm"))]
    pub(crate) fn connection_and_fills(&mut self) -> (&mut X::Connection, &mut Fills) {
        (self.transaction.connection_mut(), &mut self.fills)
    }
}

/// Sends the commit when other processes know its targets, and then invalidates those.
async fn run_commit(
    commit: impl Future<Output = Result<()>>,
    invalidations: Invalidations,
    fills: Fills,
) -> Result<WriteReceipt> {
    invalidations.list.announced().await;
    let pending = invalidations.into_pending_commit();
    let invalidated = pending.finish(commit.await)?;
    let late = planted(PlantedBug::FillAsOfTheCommit);
    let read_stamp = if late { read_stamp(&fills.cache) } else { fills.since };
    // After the invalidations, so that the cache rejects rows that the transaction itself has changed.
    for fill in fills.list {
        fill(read_stamp);
    }
    Ok(invalidated)
}

impl<X: DriverTransaction> Deref for DbTransaction<X> {
    type Target = X::Connection;

    fn deref(&self) -> &X::Connection {
        self.transaction.connection()
    }
}

impl<X: DriverTransaction> DerefMut for DbTransaction<X> {
    fn deref_mut(&mut self) -> &mut X::Connection {
        self.transaction.connection_mut()
    }
}

impl<X> AtCommit for DbTransaction<X> {
    fn commit_list(&self) -> &CommitList {
        &self.invalidations.list
    }
}

impl<X> fmt::Debug for DbTransaction<X> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DbTransaction")
            .field("db", self.invalidations.db())
            .field("invalidations", &self.invalidations.list)
            .finish_non_exhaustive()
    }
}
