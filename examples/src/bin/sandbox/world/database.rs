//! The rows of the source in SQLite or PostgreSQL.

use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use hydracache::HydraCache;
use hydracache::bus::CacheInvalidation;
use hydracache::writes::AtCommit as _;
use hydracache_db::sqlx::{DbCache, DbTransaction};
use sqlx::postgres::PgPoolOptions;
use sqlx::sqlite::{SqliteConnectOptions, SqlitePoolOptions};
use sqlx::{PgPool, Postgres, Sqlite, SqlitePool};

use super::Plan;
use crate::document::Database;
use crate::kit::{Row, Source};

pub(crate) const SCHEMA: &str = "create table if not exists hydracache_sandbox \
    (world text, key text, value text, primary key (world, key))";
const READ: &str = "select value from hydracache_sandbox where world = $1 and key = $2";
const WRITE: &str =
    "insert into hydracache_sandbox values ($1, $2, $3) on conflict (world, key) do update set value = $3";
const CLEAR: &str = "delete from hydracache_sandbox where world = $1";

enum Either<S, P> {
    Sqlite(S),
    Postgres(P),
}

/// Runs one piece of code with either database.
macro_rules! either {
    ($either:expr, $name:ident => $code:expr) => {
        match $either {
            Either::Sqlite($name) => $code,
            Either::Postgres($name) => $code,
        }
    };
}

pub(crate) struct Table {
    pool: Either<SqlitePool, PgPool>,
    world: String,
}

impl Table {
    /// `None` if the plan needs no database.
    pub(super) async fn open(plan: &Plan, world: &str, folder: &Path) -> Result<Option<Self>> {
        let pool = match plan.setup.database {
            Database::Memory => return Ok(None),
            Database::SqliteMemory => {
                // The rows are dropped with their connection.
                let pool = SqlitePoolOptions::new().max_connections(1).idle_timeout(None).max_lifetime(None);
                Either::Sqlite(pool.connect("sqlite::memory:").await?)
            }
            Database::SqliteFile => {
                let file = plan.sqlite_path.clone().unwrap_or_else(|| folder.join("rows.sqlite"));
                file.parent().map_or(Ok(()), std::fs::create_dir_all)?;
                let options = SqliteConnectOptions::new().filename(file).create_if_missing(true);
                Either::Sqlite(SqlitePool::connect_with(options).await?)
            }
            Database::Postgres => {
                let pool = PgPoolOptions::new().acquire_timeout(Duration::from_secs(10));
                Either::Postgres(pool.connect(&plan.servers.postgres()?).await?)
            }
        };
        let create = async || either!(&pool, pool => sqlx::query(SCHEMA).execute(pool).await.map(drop));
        // In PostgreSQL one of two worlds fails if both create the table at the same moment.
        if create().await.is_err() {
            create().await?;
        }
        Ok(Some(Self { pool, world: world.to_owned() }))
    }

    pub(crate) async fn read(&self, key: &str) -> sqlx::Result<Row> {
        either!(&self.pool, pool => {
            sqlx::query_scalar(READ).bind(&self.world).bind(key).fetch_optional(pool).await
        })
    }

    pub(super) async fn write(&self, key: &str, value: &str) -> sqlx::Result<()> {
        either!(&self.pool, pool => {
            sqlx::query(WRITE).bind(&self.world).bind(key).bind(value).execute(pool).await.map(drop)
        })
    }

    pub(super) async fn clear(&self) -> sqlx::Result<()> {
        either!(&self.pool, pool => sqlx::query(CLEAR).bind(&self.world).execute(pool).await.map(drop))
    }

    pub(crate) async fn begin(&self, cache: &HydraCache) -> Result<Transaction> {
        let cache = DbCache::new(cache.clone(), "sandbox");
        let open = match &self.pool {
            Either::Sqlite(pool) => Either::Sqlite(cache.begin(pool).await?),
            Either::Postgres(pool) => Either::Postgres(cache.begin(pool).await?),
        };
        Ok(Transaction { open, world: self.world.clone(), written: Vec::new() })
    }
}

type Open<D> = DbTransaction<sqlx::Transaction<'static, D>>;

pub(crate) struct Transaction {
    open: Either<Open<Sqlite>, Open<Postgres>>,
    world: String,
    written: Vec<(String, String)>,
}

impl Transaction {
    pub(crate) async fn write(&mut self, key: &str, value: &str) -> Result<()> {
        either!(&mut self.open, open => {
            sqlx::query(WRITE).bind(&self.world).bind(key).bind(value).execute(&mut **open).await?;
        });
        self.written.push((key.to_owned(), value.to_owned()));
        Ok(())
    }

    pub(crate) fn invalidates(&self, cache: &HydraCache, what: CacheInvalidation) {
        either!(&self.open, open => open.commit_list().add(cache, what));
    }

    pub(crate) async fn commit(self, copy: &Source) -> Result<()> {
        either!(self.open, open => open.commit().await?);
        copy.state().rows.extend(self.written);
        Ok(())
    }

    pub(crate) async fn roll_back(self) -> Result<()> {
        Ok(either!(self.open, open => open.rollback().await)?)
    }
}
