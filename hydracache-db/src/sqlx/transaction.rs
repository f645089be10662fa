//! Transactions of sqlx.

use ::sqlx::{
    AssertSqlSafe, Connection, Database, Encode, Error, Executor, IntoArguments, Pool, Transaction, Type,
};

use crate::boxed::BoxFuture;
use crate::error::{Context, DbError, DbErrorKind, Result};
use crate::outbox::{Dialect, OutboxBatch};
use crate::transaction::{BeginTransaction, DetachedCommit, DriverTransaction, OutboxWriter, outbox_writer};

impl<DB> BeginTransaction for &Pool<DB>
where
    DB: Database,
    Transaction<'static, DB>: DriverTransaction,
{
    type Transaction = Transaction<'static, DB>;

    const DETACHED_COMMIT: Option<DetachedCommit<Self::Transaction>> =
        Some(|transaction| Box::pin(DriverTransaction::commit(transaction)));

    fn outbox_writer(&self) -> Option<OutboxWriter> {
        Some(outbox_writer::<Pool<DB>>((*self).clone()))
    }

    fn begin_transaction(self) -> impl Future<Output = Result<Transaction<'static, DB>>> + Send {
        let started = self.begin();
        async move { started.await.map_err(|error| DbError::from_statement("begin", error)) }
    }
}

impl<'c, C> BeginTransaction for &'c mut C
where
    C: Connection,
    C::Database: Database<Connection = C>,
    Transaction<'c, C::Database>: DriverTransaction,
{
    type Transaction = Transaction<'c, C::Database>;

    async fn begin_transaction(self) -> Result<Self::Transaction> {
        if self.is_in_transaction() {
            let message = "the connection is already in a transaction: add the invalidations to that one";
            return Err(DbError::new(DbErrorKind::NestedTransaction, Context::of("begin"), message));
        }
        self.begin().await.map_err(|error| DbError::from_statement("begin", error))
    }
}

impl<DB> DriverTransaction for Transaction<'_, DB>
where
    DB: Database,
    DB::Arguments: IntoArguments<DB>,
    for<'c> &'c mut DB::Connection: Executor<'c, Database = DB>,
    for<'q> String: Encode<'q, DB> + Type<DB>,
    for<'q> Option<String>: Encode<'q, DB> + Type<DB>,
{
    type Connection = DB::Connection;

    fn connection(&self) -> &DB::Connection {
        self
    }

    fn connection_mut(&mut self) -> &mut DB::Connection {
        self
    }

    async fn write_outbox(&mut self, batch: OutboxBatch) -> Result<()> {
        let dialect = Dialect::of_name(DB::NAME)?;
        let connection: &mut DB::Connection = self;
        for (sql, values) in dialect.insert_statements(&batch) {
            let written = execute::<DB>(connection, sql, values).await;
            written.map_err(|error| DbError::from_outbox("write_outbox", error))?;
        }
        Ok(())
    }

    fn may_commit_early(&self) -> bool {
        // `Any` may be MySQL.
        matches!(DB::NAME, "MySQL" | "Any")
    }

    fn accepts(&mut self, sql: &'static str) -> impl Future<Output = bool> + Send {
        let connection: &mut DB::Connection = self;
        let executed = connection.execute(sql);
        async { executed.await.is_ok() }
    }

    /// If an earlier statement has failed in PostgreSQL, the server rolls back instead of committing. sqlx
    /// reports that as a commit, and the transaction invalidates although nothing has changed.
    async fn commit(self) -> Result<()> {
        Transaction::commit(self).await.map_err(DbError::from_commit)
    }

    async fn rollback(self) -> Result<()> {
        Transaction::rollback(self).await.map_err(|error| DbError::from_statement("rollback", error))
    }
}

/// Runs a statement with text values.
fn execute<DB>(
    on: &mut DB::Connection,
    sql: String,
    values: Vec<Option<String>>,
) -> BoxFuture<'_, std::result::Result<(), Error>>
where
    DB: Database,
    DB::Arguments: IntoArguments<DB>,
    for<'c> &'c mut DB::Connection: Executor<'c, Database = DB>,
    for<'q> Option<String>: Encode<'q, DB> + Type<DB>,
{
    Box::pin(async move {
        let query = ::sqlx::query::<DB>(AssertSqlSafe(sql));
        on.execute(values.into_iter().fold(query, |query, value| query.bind(value))).await.map(drop)
    })
}
