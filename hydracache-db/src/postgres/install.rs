//! Installs the triggers of a table.

use ::sqlx::{AssertSqlSafe, PgPool};
use hydracache_runtime::CacheEntity;

use super::triggers::{Triggers, triggers};
use crate::error::{Context, DbError, DbErrorKind, Result};

/// The schema of the outbox that the connections of a pool use.
const OUTBOX_SCHEMA: &str = "select nspname::text from pg_class join pg_namespace on pg_namespace.oid = relnamespace \
                             where pg_class.oid = to_regclass('hydracache_outbox')";

/// Installs the [`triggers`] of an entity's table, in one transaction. They write to the outbox in the
/// `search_path` of `pool`.
///
/// Each start of a program can call it, after [`migrate`](crate::outbox::migrate). [`Triggers`] says what it
/// checks and waits for.
///
/// # Errors
///
/// [`NoTable`](DbErrorKind::NoTable) as for [`triggers`], and [`Outbox`](DbErrorKind::Outbox) with the error
/// of the database as its source. Nothing is installed then.
pub async fn install_triggers<E: CacheEntity>(pool: &PgPool) -> Result<()> {
    install(pool, &triggers::<E>()?).await.map_err(|error| {
        DbError::caused_by(DbErrorKind::Outbox, Context::of_entity("install_triggers", E::ENTITY), error)
    })
}

impl Triggers {
    /// Installs these triggers as [`install_triggers`] does. The outbox in the `search_path` of `pool` comes
    /// before that of [`outbox_schema`](Self::outbox_schema).
    ///
    /// ```
    /// # async fn example(pool: sqlx::PgPool) -> hydracache_db::Result<()> {
    /// hydracache_db::postgres::table_triggers("roles", "film:{film_id}")?.install(&pool).await
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// [`Outbox`](DbErrorKind::Outbox), with the error of the database as its source. Nothing is installed
    /// then.
    pub async fn install(&self, pool: &PgPool) -> Result<()> {
        let installed = install(pool, self).await;
        installed
            .map_err(|error| DbError::caused_by(DbErrorKind::Outbox, self.context("install_triggers"), error))
    }
}

async fn install(pool: &PgPool, triggers: &Triggers) -> ::sqlx::Result<()> {
    // Not prepared, so that it passes every pooler.
    let sql = match ::sqlx::raw_sql(OUTBOX_SCHEMA).fetch_all(pool).await?.first() {
        Some(row) => {
            let schema: String = ::sqlx::Row::try_get(row, 0)?;
            triggers.clone().outbox_schema(schema).to_string() + &triggers.disarm_if_broken()
        }
        None => triggers.to_string(),
    };
    // The server runs several statements in one message as one transaction.
    ::sqlx::raw_sql(AssertSqlSafe(sql)).execute(pool).await.map(drop)
}
