//! Migrations that rename or replace columns, and virtual columns.

use std::error::Error as _;
use std::time::Duration;

use hydracache_db::DbCache;
use hydracache_db::postgres::{self, table_triggers, triggers};
use hydracache_runtime::HydraCache;
use hydracache_runtime::testing::InMemoryTier;
use sqlx::PgPool;
use sqlx::postgres::PgPoolOptions;

use crate::pg_change_feed::{Service, User, run, servers};

/// These are also names of functions, or of variables in the trigger function.
const AMBIGUOUS_NAMES: [&str; 7] = ["count", "rank", "mode", "concat", "cause", "found", "new"];

/// With one connection, a write meets the plans that earlier writes have cached.
async fn one_session() -> Option<Service> {
    let url = servers::postgres().await?;
    Some(Service::on(PgPoolOptions::new().max_connections(1).connect(&url).await.unwrap()).await)
}

#[tokio::test]
async fn a_renamed_column_of_a_tag_invalidates_the_table_whatever_its_name() {
    let Some(service) = one_session().await else { return };
    for column in AMBIGUOUS_NAMES {
        run(&service.pool, &format!("drop table if exists topics; create table topics ({column} int)")).await;
        table_triggers("topics", &format!("topic:{{{column}}}"))
            .unwrap()
            .install(&service.pool)
            .await
            .unwrap();
        let insert = "insert into topics values (7)";
        assert_eq!(service.reached(insert, ["topic:7", "topic:1"]).await, ["topic:7"], "{column}");
        run(&service.pool, &format!("alter table topics rename {column} to score")).await;
        for write in [insert, "update topics set score = 8", "delete from topics"] {
            assert!(service.ends_everything(write).await, "{column}: {write}");
        }
        // The next table lacks the triggers of this function, so it would keep the tag uncached.
        let function =
            "select distinct tgfoid::regproc::text from pg_trigger where tgrelid = 'topics'::regclass";
        let function: String = sqlx::query_scalar(function).fetch_one(&service.pool).await.unwrap();
        run(&service.pool, &format!("drop function {function} cascade")).await;
    }
}

#[tokio::test]
async fn a_renamed_ignored_column_fails_no_write() {
    let Some(service) = one_session().await else { return };
    for column in ["count", "rank"] {
        run(&service.pool, &format!("alter table users add {column} int")).await;
        triggers::<User>().unwrap().ignore_columns([column]).unwrap().install(&service.pool).await.unwrap();
        let update = "update users set name = name || '!' where id = 1";
        assert!(!service.ends_everything(update).await);
        run(&service.pool, &format!("alter table users rename {column} to former_{column}")).await;
        assert!(service.ends_everything(update).await, "{column}");
    }
}

#[tokio::test]
async fn a_replaced_column_causes_one_flush_including_the_tier() {
    let Some(Service { pool, .. }) = Service::start().await else { return };
    let cache = HydraCache::local().tier(InMemoryTier::new()).tier_timeout(Duration::from_secs(60)).build();
    let users = DbCache::new(cache, "users");
    let feed = postgres::change_feed(pool.clone()).apply_to(&users).start().await.unwrap();
    let service = Service { pool, users, feed };
    for (steps, name) in [
        (&["alter table users drop name; alter table users rename next to name"][..], "at once"),
        (
            &["alter table users rename name to former", "alter table users rename next to name"],
            "in two steps",
        ),
    ] {
        service.write(&format!("alter table users add next text default '{name}'")).await;
        service.name(1).await;
        service.users.cache().drain(Duration::from_secs(60)).await.unwrap();
        let before = service.feed.status().schema_changes;
        for step in steps {
            service.write(step).await;
        }
        assert_eq!(service.name(1).await.unwrap(), name);
        service.feed.caught_up().await.unwrap();
        assert_eq!(service.feed.status().schema_changes, before + 1);
    }
}

#[tokio::test]
async fn other_migrations_flush_nothing() {
    let Some(service) = Service::start().await else { return };
    for migration in [
        "alter table users add note varchar(5) default 'x', add \"odd 1\nodd 2\nü\" int",
        "alter table users alter note type varchar(50), alter note set default 'y'",
        "alter table users rename note to remark",
        "alter table users rename remark to note",
        "alter table users drop note",
        "create table plain (note int)",
        "alter table plain drop note, add note int",
    ] {
        assert!(!service.ends_everything(migration).await, "{migration}");
    }
}

async fn has_virtual_columns(pool: &PgPool) -> bool {
    sqlx::query_scalar("select current_setting('server_version_num')::int >= 180000")
        .fetch_one(pool)
        .await
        .unwrap()
}

#[tokio::test]
async fn a_virtual_column_is_refused_and_a_stored_one_works() {
    let Some(service) = Service::start().await else { return };
    let pool = &service.pool;
    let users = triggers::<User>().unwrap();
    for (column, triggers, tag) in [
        ("id", users.clone(), "user:14"),
        ("tenant", users.clone().with_tenant().unwrap(), "tenant:14"),
        ("team", users.with_tag("team:{team}").unwrap(), "team:14"),
    ] {
        run(pool, "drop table users; create table users (base int, id int, tenant int, team int)").await;
        let generate =
            format!("alter table users drop {column}, add {column} int generated always as (2 * base)");
        if has_virtual_columns(pool).await {
            run(pool, &generate).await;
        } else {
            // Earlier servers get the catalog entry that PostgreSQL 18 would make.
            let mark = "update pg_attribute set attgenerated = 'v' where attrelid = 'users'::regclass";
            run(pool, &format!("{mark} and attname = '{column}'")).await;
        }
        let error = triggers.install(pool).await.unwrap_err().source().unwrap().to_string();
        assert!(
            error.contains(&format!("`{column}` of \"users\" is virtual")) && error.contains("stored"),
            "{error}"
        );

        run(pool, &format!("{generate} stored")).await;
        triggers.install(pool).await.unwrap();
        assert_eq!(service.reached("insert into users values (7)", [tag, "other"]).await, [tag]);
    }
}

#[tokio::test]
async fn a_generated_column_that_comes_later_fails_no_write_and_hides_no_change() {
    let Some(service) = Service::start().await else { return };
    let is_virtual = has_virtual_columns(&service.pool).await;
    let kind = if is_virtual { "virtual" } else { "stored" };
    let generate = |column| {
        format!("alter table users drop {column}, add {column} int generated always as (2 * id) {kind}")
    };
    let update = "update users set name = name || '!' where id = 1";
    run(&service.pool, "alter table users add unused int").await;
    table_triggers("users", "team:{tenant}").unwrap().install(&service.pool).await.unwrap();
    run(&service.pool, &generate("unused")).await;
    assert!(!service.ends_everything(update).await);
    run(&service.pool, &generate("tenant")).await;
    assert_eq!(service.ends_everything(update).await, is_virtual);
    if is_virtual {
        assert!(service.ends_everything("alter table users alter unused set expression as (3 * id)").await);
    }
}
