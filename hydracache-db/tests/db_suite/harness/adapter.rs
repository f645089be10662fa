//! The interface between the suite and a driver.

use std::pin::Pin;
use std::time::Duration;

use hydracache_db::{DbCache, DbQuery, Result};

use super::database::{Kind, OtherProgram};
use super::user::User;

pub(crate) type BoxError = Box<dyn std::error::Error + Send + Sync>;

/// A driver on one database. Cloning returns a handle to the same pool.
pub(crate) trait Adapter: Clone + Send + Sync + 'static {
    const KIND: Kind;

    /// Whether [`on_connection`](Self::on_connection) is supported.
    const READS_ON_CONNECTIONS: bool = true;

    /// Whether [`read_in_transaction`](Self::read_in_transaction) is supported.
    const READS_IN_TRANSACTIONS: bool = true;

    /// Whether rows that are read in a transaction are cached after its commit.
    const STORES_AT_COMMIT: bool = true;

    /// Whether a load that waits for a connection is cancelled with its last caller.
    const LEAVES_THE_QUEUE: bool = true;

    /// A connection from the pool. Dropping it returns it.
    type Held: Send;

    /// Creates a pool with `connections` connections and the timeout `acquire_timeout`.
    fn connect(url: &str, connections: u32, acquire_timeout: Duration) -> impl Future<Output = Self> + Send;

    /// Takes a connection from the pool.
    fn take_connection(&self) -> impl Future<Output = Self::Held> + Send;

    /// The number of rows that the database has returned to this handle and its clones.
    fn rows_read(&self) -> u64;

    /// Runs a cached read of a row that must exist, on the pool.
    fn one(&self, read: DbQuery<User>, sql: &str) -> impl Future<Output = Result<User>> + Send;

    /// Runs a cached read of a row that may not exist, on the pool.
    fn optional(&self, read: DbQuery<User>, sql: &str) -> impl Future<Output = Result<Option<User>>> + Send;

    /// Runs a cached read of a list, on the pool.
    fn all(&self, read: DbQuery<User>, sql: &str) -> impl Future<Output = Result<Vec<User>>> + Send;

    /// Like [`optional`](Self::optional), on a connection of the caller.
    fn on_connection(
        &self,
        _held: &mut Self::Held,
        _read: DbQuery<User>,
        _sql: &str,
    ) -> impl Future<Output = Result<Option<User>>> + Send {
        async { unreachable!("the adapter does not support such reads") }
    }

    /// Reads without the cache, for loaders that are closures.
    fn plain(
        &self,
        sql: String,
    ) -> impl Future<Output = std::result::Result<Vec<User>, BoxError>> + Send + 'static;

    /// Runs a tracked transaction.
    fn transact(&self, db: &DbCache, write: Write, end: End) -> impl Future<Output = Result<()>> + Send;

    /// Runs a tracked transaction that holds the locks of `write` during `meanwhile`, and then commits.
    fn transact_around(
        &self,
        db: &DbCache,
        write: Write,
        meanwhile: Meanwhile,
    ) -> impl Future<Output = Result<()>> + Send {
        let inside = ReadInTransaction::of(2).after(write).meanwhile(meanwhile);
        async { self.read_in_transaction(db, inside).await.map(drop) }
    }

    /// Runs a tracked transaction that reads `DbCache::for_entity::<User>`, and returns the row.
    fn read_in_transaction(
        &self,
        _db: &DbCache,
        _inside: ReadInTransaction,
    ) -> impl Future<Output = Result<Option<User>>> + Send {
        async { unreachable!("the adapter does not support such reads") }
    }
}

/// The statements of a transaction, and what it invalidates.
#[derive(Debug, Clone, Default)]
pub(crate) struct Write {
    pub(crate) statements: Vec<String>,
    /// The ids of the users to invalidate.
    pub(crate) users: Vec<i64>,
    pub(crate) tags: Vec<String>,
}

impl Write {
    /// Renames a user and invalidates the entity.
    pub(crate) fn rename(id: i64, name: &str) -> Self {
        Self::default().sql(format!("update users set name = '{name}' where id = {id}")).user(id)
    }

    pub(crate) fn sql(mut self, statement: impl Into<String>) -> Self {
        self.statements.push(statement.into());
        self
    }

    pub(crate) fn user(mut self, id: i64) -> Self {
        self.users.push(id);
        self
    }

    pub(crate) fn tag(mut self, tag: &str) -> Self {
        self.tags.push(tag.to_owned());
        self
    }
}

/// How a transaction ends.
#[derive(Clone)]
pub(crate) enum End {
    Commit,
    Rollback,
    /// The transaction is dropped.
    Dropped,
    /// The connection is cut before the commit is sent.
    Cut(OtherProgram),
}

/// Something that happens during a transaction.
pub(crate) type Meanwhile = Pin<Box<dyn Future<Output = ()> + Send>>;

/// A transaction that writes and then reads a user.
pub(crate) struct ReadInTransaction {
    pub(crate) write: Write,
    pub(crate) id: i64,
    /// Whether the read has `cached_in_transaction`.
    pub(crate) cached: bool,
    /// Runs after the read, before the end.
    pub(crate) meanwhile: Meanwhile,
    pub(crate) end: End,
}

impl ReadInTransaction {
    /// A transaction that reads without the cache, and commits.
    pub(crate) fn of(id: i64) -> Self {
        Self { write: Write::default(), id, cached: false, meanwhile: Box::pin(async {}), end: End::Commit }
    }

    /// Sets `cached_in_transaction`.
    pub(crate) fn cached(mut self) -> Self {
        self.cached = true;
        self
    }

    pub(crate) fn after(mut self, write: Write) -> Self {
        self.write = write;
        self
    }

    pub(crate) fn meanwhile(mut self, meanwhile: impl Future<Output = ()> + Send + 'static) -> Self {
        self.meanwhile = Box::pin(meanwhile);
        self
    }

    pub(crate) fn end(mut self, end: End) -> Self {
        self.end = end;
        self
    }
}
