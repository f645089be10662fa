//! Compares with release 0.1.18. The SQL files are what that release ran: never change them.

use hydracache_db::{outbox, postgres};
use sqlx::{AssertSqlSafe, PgPool};

use crate::pg_change_feed::{Service, User, run, servers};

/// The output of [`same_triggers`].
const FORMER_TRIGGERS: &str = include_str!("triggers.sql");
const FORMER_CATALOG_QUERY: &str = include_str!("catalog.sql");
const CATALOG_QUERY: &str = include_str!("../../../../src/outbox/follower/catalog.sql");

const CREATE: &str = "create table users (id bigint, name text, tenant bigint, views int)";

/// The default of PostgreSQL.
const JIT_ABOVE_COST: f64 = 100_000.0;

fn same_triggers() -> postgres::Triggers {
    postgres::triggers::<User>()
        .unwrap()
        .with_tag("team:{tenant}")
        .unwrap()
        .ignore_columns(["views"])
        .unwrap()
}

async fn database(create: &str) -> Option<PgPool> {
    let pool = PgPool::connect(&servers::postgres().await?).await.unwrap();
    outbox::migrate(&pool).await.unwrap();
    run(&pool, create).await;
    run(&pool, FORMER_TRIGGERS).await;
    Some(pool)
}

async fn first_text(pool: &PgPool, sql: &str) -> String {
    sqlx::query_scalar(AssertSqlSafe(sql)).fetch_one(pool).await.unwrap()
}

async fn assert_reports_writes(service: &Service) {
    for (write, expected) in [
        ("insert into users values (1, 'Ada', 7, 0)", &["user:1", "team:7"][..]),
        ("update users set views = 1", &[]),
        ("update users set tenant = 8", &["user:1", "team:7", "team:8"]),
        ("delete from users", &["user:1", "team:8"]),
    ] {
        assert_eq!(
            service.reached(write, ["user:1", "user:2", "team:7", "team:8"]).await,
            expected,
            "{write}"
        );
    }
}

#[tokio::test]
async fn its_triggers_keep_working_and_are_replaced_without_a_flush() {
    let Some(pool) = database(CREATE).await else { return };
    let service = Service::following(pool).await;
    assert_reports_writes(&service).await;
    service.problem_of_ten("truncate users", "install the triggers again").await;
    // An upgrade, and a rollback.
    for installation in [&same_triggers().to_string(), FORMER_TRIGGERS] {
        assert!(!service.ends_everything(installation).await);
        assert_reports_writes(&service).await;
        assert!(service.ends_everything("truncate users").await);
    }
    assert_eq!(service.feed.status().unknown, 0);
}

/// Followers with different hashes would not share the checkpoint of a tier.
#[tokio::test]
async fn the_hash_of_the_tables_is_the_same() {
    let Some(pool) = database(CREATE).await else { return };
    let mut hashes = Vec::new();
    for change in [
        "select",
        "create table admins () inherits (users)",
        "create table people (id bigint); alter table users inherit people",
        &format!("create schema tenant; set local search_path = tenant; {CREATE}; {FORMER_TRIGGERS}"),
        "alter table users disable trigger user",
        &format!("alter table users rename to former; {CREATE}"),
        "delete from pg_description where description like 'Reports the changes of %'",
    ] {
        run(&pool, change).await;
        let hash = first_text(&pool, CATALOG_QUERY).await;
        assert_eq!(hash, first_text(&pool, FORMER_CATALOG_QUERY).await, "{change}");
        assert!(!hashes.contains(&hash), "{change}");
        hashes.push(hash);
    }
}

/// The estimate decides about compiling. Unlike the time, it does not depend on the machine.
async fn estimated_cost(pool: &PgPool, query: &str) -> f64 {
    let plan = first_text(pool, &format!("explain {query}")).await;
    let (_, total) = plan.split_once("..").unwrap();
    total.split(' ').next().unwrap().parse().unwrap()
}

#[tokio::test]
async fn many_partitions_no_longer_make_the_server_compile_the_catalog_query() {
    let create = format!(
        "{CREATE} partition by list (id);
        do $$ begin for day in 1..365 loop
            execute format('create table day_%s partition of users for values in (%s)', day, day);
        end loop; end $$"
    );
    let Some(pool) = database(&create).await else { return };
    run(&pool, "analyze pg_class, pg_inherits, pg_trigger, pg_proc, pg_attribute").await;
    let former = estimated_cost(&pool, FORMER_CATALOG_QUERY).await;
    let now = estimated_cost(&pool, CATALOG_QUERY).await;
    assert!(former > JIT_ABOVE_COST && now < JIT_ABOVE_COST / 100.0, "{former} and {now}");
}
