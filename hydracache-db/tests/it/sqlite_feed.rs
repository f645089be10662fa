//! The change feed of SQLite.
#![cfg(feature = "sqlx-sqlite")]

use crate::servers;

use std::str::FromStr;

use hydracache_db::sqlite::SqliteFeed;
use hydracache_db::{CacheEntity, DbCache, DbErrorKind};
use hydracache_runtime::HydraCache;
use sqlx::sqlite::{SqliteConnectOptions, SqliteJournalMode, SqlitePoolOptions};
use sqlx::{AssertSqlSafe, ConnectOptions as _, SqlitePool};

#[derive(Debug, Clone, PartialEq, serde::Serialize, serde::Deserialize)]
struct User(i64, String);

impl CacheEntity for User {
    type Id = i64;
    const ENTITY: &'static str = "user";
    const COLLECTION: Option<&'static str> = Some("users");
    const TABLE: Option<&'static str> = Some("users");
}

struct Service {
    pool: SqlitePool,
    users: DbCache,
    feed: SqliteFeed,
    _folder: tempfile::TempDir,
}

impl Service {
    async fn start() -> Self {
        let service = Self::attached_before_the_tables().await;
        let mut connections = Vec::new();
        for _ in 0..4 {
            connections.push(service.pool.acquire().await.unwrap());
        }
        for connection in connections {
            connection.close().await.unwrap();
        }
        service
    }

    async fn attached_before_the_tables() -> Self {
        let (url, folder) = servers::sqlite();
        let options = SqliteConnectOptions::from_str(&url).unwrap().journal_mode(SqliteJournalMode::Wal);
        let users = DbCache::new(HydraCache::local().build(), "users");
        let feed = SqliteFeed::builder().rows_of::<User>(&users).unwrap().start(&options).await.unwrap();
        let hooks = feed.clone();
        let pool = SqlitePoolOptions::new().max_connections(4).after_connect(move |connection, _| {
            let hooks = hooks.clone();
            Box::pin(async move { hooks.attach(connection).await })
        });
        let pool = pool.connect_with(options).await.unwrap();
        let service = Self { pool, users, feed, _folder: folder };
        service.write("create table users (id integer primary key, name text not null); create table other (id integer)").await;
        service.write("insert into users values (1, 'Ada'), (2, 'Grace')").await;
        service
    }

    async fn write(&self, sql: &str) {
        sqlx::raw_sql(AssertSqlSafe(sql)).execute(&self.pool).await.unwrap();
        self.feed.caught_up().await.unwrap();
    }

    async fn name(&self, id: i64) -> Option<String> {
        let query = sqlx::query_scalar("select name from users where id = $1").bind(id);
        self.users.entity::<String>("user", id).sqlx_optional(&self.pool, query).await.unwrap()
    }

    async fn count(&self) -> i64 {
        let query = sqlx::query_scalar("select count(*) from users");
        self.users.collection::<i64>("users").sqlx_one(&self.pool, query).await.unwrap()
    }

    fn loads(&self) -> u64 {
        self.users.cache().stats().loads
    }
}

#[tokio::test]
async fn only_changed_rows_are_loaded_again() {
    let service = Service::start().await;
    assert_eq!((service.name(1).await.as_deref(), service.count().await), (Some("Ada"), 2));
    assert_eq!(service.name(2).await.as_deref(), Some("Grace"));
    let loads = service.loads();
    service.write("update users set name = 'Augusta' where id = 1").await;
    assert_eq!(service.name(1).await.as_deref(), Some("Augusta"));
    assert_eq!(service.name(2).await.as_deref(), Some("Grace"));
    assert_eq!(service.loads(), loads + 1);
    service.write("delete from users where id = 2").await;
    assert_eq!((service.name(2).await, service.count().await), (None, 1));
}

#[tokio::test]
async fn a_row_whose_id_is_a_rust_enum_is_loaded_again() {
    #[derive(hydracache_db::HydraCacheEntity)]
    #[hydracache(entity = "plan", table = "plans", id = Level)]
    struct Plan;

    #[derive(hydracache::KeySegment)]
    enum Level {
        Free,
    }

    let (url, _folder) = servers::sqlite();
    let options = SqliteConnectOptions::from_str(&url).unwrap();
    let plans = DbCache::new(HydraCache::local().build(), "plans");
    let feed = SqliteFeed::builder().rows_of::<Plan>(&plans).unwrap().start(&options).await.unwrap();
    let mut connection = options.connect().await.unwrap();
    let create = "create table plans (id integer primary key, price int); insert into plans values (1, 0)";
    sqlx::raw_sql(create).execute(&mut connection).await.unwrap();
    feed.attach(&mut connection).await.unwrap();
    for expected in 1..=3 {
        sqlx::raw_sql("update plans set price = price + 1").execute(&mut connection).await.unwrap();
        feed.caught_up().await.unwrap();
        let query = sqlx::query_scalar("select price from plans where id = 1");
        let price = plans.entity::<i64>("plan", Level::Free).sqlx_one(&mut connection, query).await;
        assert_eq!(price.unwrap(), expected);
        let unrelated =
            plans.cached::<i64>().key("other").load(move || async move { Ok::<_, std::io::Error>(expected) });
        assert_eq!(unrelated.await.unwrap(), 1, "it keeps its hit");
    }
}

#[tokio::test]
async fn rollbacks_and_other_tables_are_ignored() {
    let service = Service::start().await;
    service.name(1).await;
    let loads = service.loads();
    service.write("begin; update users set name = 'x'; rollback").await;
    service.write("insert into other values (1)").await;
    assert_eq!(service.name(1).await.as_deref(), Some("Ada"));
    assert_eq!(service.loads(), loads);
}

#[tokio::test]
async fn a_commit_without_reported_rows_invalidates_everything() {
    let service = Service::start().await;
    assert_eq!(service.count().await, 2);
    service.write("delete from users").await;
    assert_eq!((service.name(1).await, service.count().await), (None, 0));
}

#[tokio::test]
async fn the_rows_of_a_delete_without_where_are_reported() {
    let service = Service::start().await;
    assert_eq!((service.name(1).await.as_deref(), service.count().await), (Some("Ada"), 2));
    service.write("begin; delete from users; insert into other values (1); commit").await;
    assert_eq!((service.name(1).await, service.count().await), (None, 0));
}

#[tokio::test]
async fn the_former_id_of_a_row_is_invalidated() {
    for service in [Service::start().await, Service::attached_before_the_tables().await] {
        assert!(
            service.name(1).await.is_some()
                && service.name(2).await.is_some()
                && service.name(50).await.is_none()
        );
        service.write("update users set id = 50 where id = 1").await;
        assert_eq!((service.name(1).await, service.name(50).await.as_deref()), (None, Some("Ada")));
        service.write("insert into users values (2, '') on conflict (id) do update set id = 60").await;
        assert_eq!(service.name(2).await, None);
    }
}

#[tokio::test]
async fn the_triggers_change_no_result_of_a_statement() {
    let service = Service::start().await;
    let statements = "insert into users values (7, 'Joan'); update users set name = 'x'; select changes(), last_insert_rowid()";
    assert_eq!(sqlx::query_as::<_, (i64, i64)>(statements).fetch_all(&service.pool).await.unwrap(), [(3, 7)]);
}

#[tokio::test]
async fn a_migration_that_also_writes_another_table_invalidates() {
    let service = Service::start().await;
    for (migration, name) in [
        ("alter table users drop column name; alter table users add column name text default 'new'", "new"),
        (
            "create table copy (id integer primary key, name text); insert into copy select id, upper(name) from users; \
             drop table users; alter table copy rename to users",
            "NEW",
        ),
    ] {
        service.name(1).await;
        service.write(&format!("begin immediate; {migration}; insert into other values (1); commit")).await;
        assert_eq!(service.name(1).await.as_deref(), Some(name));
    }
}

#[tokio::test]
async fn a_load_during_a_commit_does_not_stay_cached() {
    let service = Service::start().await;
    for round in 0..200 {
        let write = sqlx::query("update users set name = $1 where id = 1").bind(round.to_string());
        let (written, _) = tokio::join!(write.execute(&service.pool), service.name(1));
        written.unwrap();
        service.feed.caught_up().await.unwrap();
        assert_eq!(service.name(1).await, Some(round.to_string()));
    }
}

#[tokio::test]
async fn the_error_for_a_missing_table_names_the_entity() {
    struct Unknown;

    impl CacheEntity for Unknown {
        type Id = i64;
        const ENTITY: &'static str = "unknown";
    }

    let users = DbCache::new(HydraCache::local().build(), "users");
    let error = SqliteFeed::builder().rows_of::<Unknown>(&users).unwrap_err();
    assert_eq!((error.kind(), error.entity()), (DbErrorKind::NoTable, Some("unknown")));
}
