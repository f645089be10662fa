//! The pools, connections and transactions on which a cached query can run.

use std::fmt;

use ::sqlx::pool::PoolConnection;
use ::sqlx::{Connection, Database, Pool, Transaction};

use crate::query::Fills;
use crate::transaction::{DbTransaction, DriverTransaction};

/// Something on which a cached query can run: a pool, a reference to a pool, or a mutable reference to a
/// connection, a pooled connection, a transaction of sqlx or a [`DbTransaction`].
///
/// The parameter `Kind` only separates the implementations. The compiler infers it.
#[diagnostic::on_unimplemented(
    message = "cannot run a cached query on `{Self}`",
    label = "not a pool, connection or transaction of sqlx",
    note = "pass `&pool`, `&mut connection`, or `&mut tx`",
    note = "the types must be those of sqlx 0.9: `cargo tree -i sqlx` shows whether your program uses another version"
)]
pub trait SqlxSource<'c, DB: Database, Kind>: Send {
    #[doc(hidden)]
    fn run_on(self) -> RunOn<'c, DB>;
}

/// The `Kind` of pools. See [`SqlxSource`].
#[derive(Debug, Clone, Copy)]
pub struct PoolSource;

/// The `Kind` of connections. See [`SqlxSource`].
#[derive(Debug, Clone, Copy)]
pub struct ConnectionSource;

/// The `Kind` of pooled connections. See [`SqlxSource`].
#[derive(Debug, Clone, Copy)]
pub struct PooledConnectionSource;

/// The `Kind` of transactions. See [`SqlxSource`].
#[derive(Debug, Clone, Copy)]
pub struct TransactionSource;

/// Where a query runs.
#[doc(hidden)]
pub enum RunOn<'c, DB: Database> {
    /// On a connection that the load takes from the pool.
    Pool(Pool<DB>),
    /// On a connection of the caller, which may be in a transaction.
    Connection(&'c mut DB::Connection),
    /// In a [`DbTransaction`], with its list of values to cache after the commit.
    Transaction(&'c mut DB::Connection, &'c mut Fills),
}

impl<DB: Database> fmt::Debug for RunOn<'_, DB> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Pool(_) => "Pool",
            Self::Connection(_) => "Connection",
            Self::Transaction(..) => "Transaction",
        })
    }
}

impl<DB: Database> SqlxSource<'static, DB, PoolSource> for Pool<DB> {
    fn run_on(self) -> RunOn<'static, DB> {
        RunOn::Pool(self)
    }
}

impl<DB: Database> SqlxSource<'static, DB, PoolSource> for &Pool<DB> {
    fn run_on(self) -> RunOn<'static, DB> {
        RunOn::Pool(self.clone())
    }
}

impl<'c, C: Connection> SqlxSource<'c, C::Database, ConnectionSource> for &'c mut C
where
    C::Database: Database<Connection = C>,
{
    fn run_on(self) -> RunOn<'c, C::Database> {
        RunOn::Connection(self)
    }
}

impl<'c, DB: Database> SqlxSource<'c, DB, PooledConnectionSource> for &'c mut PoolConnection<DB> {
    fn run_on(self) -> RunOn<'c, DB> {
        RunOn::Connection(&mut **self)
    }
}

impl<'c, DB: Database> SqlxSource<'c, DB, TransactionSource> for &'c mut Transaction<'_, DB> {
    fn run_on(self) -> RunOn<'c, DB> {
        RunOn::Connection(&mut **self)
    }
}

impl<'c, 't, DB: Database> SqlxSource<'c, DB, TransactionSource>
    for &'c mut DbTransaction<Transaction<'t, DB>>
where
    Transaction<'t, DB>: DriverTransaction<Connection = DB::Connection>,
{
    fn run_on(self) -> RunOn<'c, DB> {
        let (connection, fills) = self.connection_and_fills();
        RunOn::Transaction(connection, fills)
    }
}
