//! Transactions of SeaORM.
//!
//! A tracked transaction inside another one does not compile, because the commit of the outer one decides.
//! For a part that can be rolled back alone, use a savepoint: start it on the connection with `tx.begin()`,
//! and add its invalidations to the whole transaction.
//!
//! ```compile_fail,E0277
//! # use hydracache_db::sea_orm::{Result, DbCache, sea_orm};
//! # async fn example(cache: DbCache, db: sea_orm::DatabaseConnection) -> Result<()> {
//! let tx = cache.begin(&db).await?;
//! let inner = cache.begin(&*tx).await?;
//! # Ok(())
//! # }
//! ```

use ::sea_orm::{
    ConnectionTrait, DatabaseConnection, DatabaseTransaction, DbBackend, DbErr, Statement,
    TransactionOptions, TransactionTrait,
};

use crate::error::{DbError, Result};
use crate::outbox::{Dialect, OutboxBatch};
use crate::transaction::{BeginTransaction, DetachedCommit, DriverTransaction, OutboxWriter, outbox_writer};

impl BeginTransaction for &DatabaseConnection {
    type Transaction = DatabaseTransaction;

    const DETACHED_COMMIT: Option<DetachedCommit<DatabaseTransaction>> = DETACHED_COMMIT;

    fn outbox_writer(&self) -> Option<OutboxWriter> {
        Some(outbox_writer::<DatabaseConnection>((*self).clone()))
    }

    async fn begin_transaction(self) -> Result<DatabaseTransaction> {
        self.begin().await.map_err(begin_error)
    }
}

impl BeginTransaction for (&DatabaseConnection, TransactionOptions) {
    type Transaction = DatabaseTransaction;

    const DETACHED_COMMIT: Option<DetachedCommit<DatabaseTransaction>> = DETACHED_COMMIT;

    fn outbox_writer(&self) -> Option<OutboxWriter> {
        Some(outbox_writer::<DatabaseConnection>(self.0.clone()))
    }

    async fn begin_transaction(self) -> Result<DatabaseTransaction> {
        let (connection, options) = self;
        connection.begin_with_options(options).await.map_err(begin_error)
    }
}

/// A transaction of SeaORM always owns its connection.
const DETACHED_COMMIT: Option<DetachedCommit<DatabaseTransaction>> =
    Some(|transaction| Box::pin(DriverTransaction::commit(transaction)));

fn begin_error(error: DbErr) -> DbError {
    DbError::from_statement("begin", error)
}

impl DriverTransaction for DatabaseTransaction {
    type Connection = Self;

    fn connection(&self) -> &Self {
        self
    }

    fn connection_mut(&mut self) -> &mut Self {
        self
    }

    async fn write_outbox(&mut self, batch: OutboxBatch) -> Result<()> {
        let backend = self.get_database_backend();
        for (sql, values) in dialect_of(backend)?.insert_statements(&batch) {
            let statement = Statement::from_sql_and_values(backend, sql, values.into_iter().map(Into::into));
            let written = self.execute_raw(statement).await;
            written.map_err(|error| DbError::from_outbox("write_outbox", error))?;
        }
        Ok(())
    }

    fn may_commit_early(&self) -> bool {
        self.get_database_backend() == DbBackend::MySql
    }

    async fn accepts(&mut self, sql: &'static str) -> bool {
        self.execute_unprepared(sql).await.is_ok()
    }

    async fn commit(self) -> Result<()> {
        Self::commit(self).await.map_err(DbError::from_commit)
    }

    async fn rollback(self) -> Result<()> {
        Self::rollback(self).await.map_err(|error| DbError::from_statement("rollback", error))
    }
}

fn dialect_of(backend: DbBackend) -> Result<Dialect> {
    match backend {
        DbBackend::Sqlite => Ok(Dialect::Sqlite),
        DbBackend::Postgres => Ok(Dialect::Postgres),
        DbBackend::MySql => Ok(Dialect::MySql),
        // Returns an error that names the database.
        other => Dialect::of_name(&format!("{other:?}")),
    }
}
