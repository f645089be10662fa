//! The change feed of PostgreSQL.
#![cfg(all(unix, feature = "sqlx-postgres"))]

mod audit;
mod changed_columns;
mod delivery;
mod failed_writes;
mod flushes;
mod history;
mod id_types;
mod ignored_columns;
mod installation;
mod lost_login;
mod missed_functions;
mod other_programs;
mod poolers;
mod release_0_1_18;
mod restore;
mod row_security;
mod schema_changes;
mod second_types;
mod socket;
use crate::servers;
mod tags;
mod tenants;
mod tls;
mod trigger_policies;
mod triggers;
mod unfollowed;

use hydracache_db::outbox::{self, FollowerHandle};
use hydracache_db::{CacheEntity, DbCache, postgres};
use hydracache_runtime::{HydraCache, Runtime, RuntimeCache};
use sqlx::{AssertSqlSafe, PgPool, Row};
use test_tools::wait::until;

#[derive(Debug, Clone, PartialEq, serde::Serialize, serde::Deserialize)]
struct User {
    id: i64,
    name: String,
}

impl CacheEntity for User {
    type Id = i64;
    const ENTITY: &'static str = "user";
    const COLLECTION: Option<&'static str> = Some("users");
    const TABLE: Option<&'static str> = Some("users");
    const ID_COLUMN: Option<&'static str> = Some("id");
    const TENANT_COLUMN: Option<&'static str> = Some("tenant");
    const IS_TENANT_PLAIN: bool = true;

    fn cache_id(&self) -> Option<&i64> {
        Some(&self.id)
    }
}

impl sqlx::FromRow<'_, sqlx::postgres::PgRow> for User {
    fn from_row(row: &sqlx::postgres::PgRow) -> sqlx::Result<Self> {
        Ok(Self { id: row.try_get("id")?, name: row.try_get("name")? })
    }
}

struct Service {
    pool: PgPool,
    users: DbCache,
    feed: FollowerHandle,
}

impl Service {
    /// Starts a service with cached reads of a table with three users, and a feed of its changes.
    async fn start() -> Option<Self> {
        Some(Self::on(PgPool::connect(&servers::postgres().await?).await.unwrap()).await)
    }

    async fn on(pool: PgPool) -> Self {
        outbox::migrate(&pool).await.unwrap();
        run(&pool, "create table users (id bigint primary key, name text not null, tenant bigint not null default 7)").await;
        run(&pool, "insert into users values (1, 'Ada'), (2, 'Grace'), (3, 'Edith')").await;
        postgres::install_triggers::<User>(&pool).await.unwrap();
        // Migrations can be run again.
        postgres::install_triggers::<User>(&pool).await.unwrap();
        Self::following(pool).await
    }

    /// A service whose tables exist.
    async fn following(pool: PgPool) -> Self {
        let users = DbCache::new(HydraCache::local().build(), "users");
        let feed = postgres::change_feed(pool.clone()).apply_to(&users).start().await.unwrap();
        Self { pool, users, feed }
    }

    /// Writes without the cache, and waits for the feed.
    async fn write(&self, sql: &str) {
        run(&self.pool, sql).await;
        self.feed.caught_up().await.unwrap();
    }

    async fn user(&self, id: i64) -> Option<User> {
        let query = sqlx::query_as("select id, name from users where id = $1").bind(id);
        self.users.for_entity::<User>(id).sqlx_optional(&self.pool, query).await.unwrap()
    }

    async fn name(&self, id: i64) -> Option<String> {
        self.user(id).await.map(|user| user.name)
    }

    async fn all(&self) -> usize {
        let query = sqlx::query_as("select id, name from users");
        self.users.collection::<User>("users").sqlx_all(&self.pool, query).await.unwrap().len()
    }

    fn loads(&self) -> u64 {
        self.users.cache().stats().loads
    }
}

async fn run(pool: &PgPool, sql: &str) {
    sqlx::raw_sql(AssertSqlSafe(sql)).execute(pool).await.unwrap();
}

fn runtime_of(cache: impl Into<RuntimeCache>) -> Runtime {
    Runtime::builder().cache(cache).build().unwrap()
}

/// The first problem that contains `text`.
fn problem(runtime: &Runtime, text: &str) -> Option<String> {
    runtime.problems().into_iter().find(|problem| problem.contains(text))
}

/// The last code in backticks.
fn advised_sql(message: &str) -> &str {
    message.rsplit('`').nth(1).unwrap()
}
