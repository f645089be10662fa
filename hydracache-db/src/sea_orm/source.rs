//! The connections and transactions on which a cached query can run.

use std::fmt;

use ::sea_orm::{ConnectionTrait, DatabaseConnection, DatabaseTransaction, DbBackend};

use crate::query::Fills;
use crate::transaction::DbTransaction;

/// Something on which a cached query can run: a `DatabaseConnection`, which is a pool, a reference to a
/// `DatabaseTransaction`, or a mutable reference to a [`DbTransaction`].
///
/// On a connection, a load with `adopt` continues when the caller is dropped. Inside a transaction, the read
/// bypasses the cache, unless [`cached_in_transaction`](super::CachedSelect::cached_in_transaction) is set.
#[diagnostic::on_unimplemented(
    message = "cannot run a cached query on `{Self}`",
    label = "not a connection or transaction of SeaORM",
    note = "pass `&db` for a `DatabaseConnection`, `&tx` for a `DatabaseTransaction`, or `&mut tx` for the result of \
            `cache.begin(&db)`",
    note = "the types must be those of SeaORM 2.0: `cargo tree -i sea-orm` shows whether your program uses another version"
)]
pub trait SeaOrmSource<'c>: Send {
    #[doc(hidden)]
    fn run_on(self) -> RunOn<'c>;
}

/// Where a query runs.
#[doc(hidden)]
pub enum RunOn<'c> {
    /// On a connection that the load takes from the pool.
    Pool(DatabaseConnection),
    /// In a transaction. A [`DbTransaction`] also has a list of values to cache after its commit.
    Transaction(&'c DatabaseTransaction, Option<&'c mut Fills>),
}

impl fmt::Debug for RunOn<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Pool(_) => "Pool",
            Self::Transaction(..) => "Transaction",
        })
    }
}

impl RunOn<'_> {
    pub(super) fn backend(&self) -> DbBackend {
        match self {
            Self::Pool(pool) => pool.get_database_backend(),
            Self::Transaction(transaction, _) => transaction.get_database_backend(),
        }
    }
}

impl SeaOrmSource<'static> for DatabaseConnection {
    fn run_on(self) -> RunOn<'static> {
        RunOn::Pool(self)
    }
}

impl SeaOrmSource<'static> for &DatabaseConnection {
    fn run_on(self) -> RunOn<'static> {
        RunOn::Pool(self.clone())
    }
}

impl<'c> SeaOrmSource<'c> for &'c DatabaseTransaction {
    fn run_on(self) -> RunOn<'c> {
        RunOn::Transaction(self, None)
    }
}

impl<'c> SeaOrmSource<'c> for &'c mut DbTransaction<DatabaseTransaction> {
    fn run_on(self) -> RunOn<'c> {
        let (transaction, fills) = self.connection_and_fills();
        RunOn::Transaction(transaction, Some(fills))
    }
}
