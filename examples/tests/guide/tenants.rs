//! The program of the page on tenants and sessions. Its answers are compared with those of an empty cache.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use futures_util::future::try_join_all;
use hydracache::prelude::*;
use hydracache::testing::ManualClock;
use sha2::{Digest as _, Sha256};
use sqlx::SqlitePool;
use sqlx::sqlite::{SqliteConnectOptions, SqlitePoolOptions, SqliteSynchronous};
use tempfile::TempDir;

const PAGE: &str = include_str!("../../../docs/guide/tenants.md");

#[test]
fn the_code_of_the_page_is_tested_here() {
    super::assert_contains_blocks(include_str!("tenants.rs"), PAGE);
}

#[cached(skip(db), tags = ["tenant:{tenant}", "projects_of:{tenant}"], ttl = "5m")]
async fn projects(db: &SqlitePool, tenant: i64) -> sqlx::Result<Vec<String>> {
    let sql = "select name from projects where tenant_id = $1 order by name";
    sqlx::query_scalar(sql).bind(tenant).fetch_all(db).await
}

#[invalidates(tags = ["projects_of:{tenant}"])]
async fn add_project(db: &SqlitePool, tenant: i64, name: &str) -> sqlx::Result<()> {
    sqlx::query("insert into projects values ($1, $2)").bind(tenant).bind(name).execute(db).await?;
    Ok(())
}

#[derive(Clone, Debug, PartialEq)]
struct Session {
    user: i64,
    ends: SystemTime,
}

fn digest(token: &str) -> String {
    hex::encode(Sha256::digest(token))
}

#[cached(
    skip(db), key = digest(token), tags = ["sessions_of:{result.user}"], none = "skip",
    ttl = |found| found.as_ref().map(|session| session.ends)
)]
async fn session(db: &SqlitePool, token: &str) -> sqlx::Result<Option<Session>> {
    let sql = "select user_id, ends from sessions where digest = $1 and ends > unixepoch()";
    let row = sqlx::query_as(sql).bind(digest(token)).fetch_optional(db).await?;
    Ok(row.map(|(user, ends)| Session { user, ends: UNIX_EPOCH + Duration::from_secs(ends) }))
}

#[cached(skip(db), tags = ["tenant:{tenant}", "members_of:{tenant}"], ttl = "5m")]
async fn role(db: &SqlitePool, tenant: i64, user: i64) -> sqlx::Result<Option<String>> {
    let sql = "select role from members where tenant_id = $1 and user_id = $2";
    sqlx::query_scalar(sql).bind(tenant).bind(user).fetch_optional(db).await
}

#[cached(skip(db), key = (digest(token), tenant), ttl = "5m")]
async fn access(db: &SqlitePool, token: &str, tenant: i64) -> sqlx::Result<Option<String>> {
    let Some(session) = session(db, token).await? else { return Ok(None) };
    role(db, tenant, session.user).await
}

/// The handler. `None` is a 403.
async fn show_projects(db: &SqlitePool, token: &str, tenant: i64) -> sqlx::Result<Option<Vec<String>>> {
    if access(db, token, tenant).await?.is_none() {
        return Ok(None);
    }
    projects(db, tenant).await.map(Some)
}

#[invalidates(session(token))]
async fn log_out(db: &SqlitePool, token: &str) -> sqlx::Result<()> {
    sqlx::query("delete from sessions where digest = $1").bind(digest(token)).execute(db).await?;
    Ok(())
}

#[invalidates(tags = ["sessions_of:{user}"])]
async fn log_out_everywhere(db: &SqlitePool, user: i64) -> sqlx::Result<()> {
    sqlx::query("delete from sessions where user_id = $1").bind(user).execute(db).await?;
    Ok(())
}

#[invalidates(tags = ["members_of:{tenant}"])]
async fn set_role(db: &SqlitePool, tenant: i64, user: i64, role: &str) -> sqlx::Result<()> {
    let sql = "replace into members values ($1, $2, $3)";
    sqlx::query(sql).bind(tenant).bind(user).bind(role).execute(db).await?;
    Ok(())
}

#[invalidates(tags = ["tenant:{tenant}"])]
async fn delete_tenant(db: &SqlitePool, tenant: i64) -> sqlx::Result<()> {
    sqlx::query("delete from tenants where id = $1").bind(tenant).execute(db).await?; // cascades
    Ok(())
}

#[cached(skip(db), tags = ["tenant:{tenant}", "credits_of:{tenant}"], ttl = "5m")]
async fn credits(db: &SqlitePool, tenant: i64) -> sqlx::Result<Option<i64>> {
    sqlx::query_scalar("select credits from tenants where id = $1").bind(tenant).fetch_optional(db).await
}

#[invalidates(tags = ["credits_of:{tenant}"])]
async fn spend(db: &SqlitePool, tenant: i64, price: i64) -> sqlx::Result<bool> {
    let mut tx = db.begin_with("begin immediate").await?; // in PostgreSQL: `select .. for update`
    let query = sqlx::query_scalar("select credits from tenants where id = $1").bind(tenant);
    let before: i64 = query.fetch_one(&mut *tx).await?;
    if before < price {
        return Ok(false);
    }
    let query = sqlx::query("update tenants set credits = $2 where id = $1").bind(tenant);
    query.bind(before - price).execute(&mut *tx).await?;
    tx.commit().await?;
    Ok(true)
}

async fn answers(db: &SqlitePool) -> sqlx::Result<Vec<String>> {
    let mut all = Vec::new();
    for tenant in [1, 2] {
        all.push(format!("{:?}", (projects(db, tenant).await?, credits(db, tenant).await?)));
        for token in ["ada-phone", "ada-laptop", "bob", "unknown"] {
            all.push(format!("{:?}", access(db, token, tenant).await?));
            all.push(format!("{:?}", show_projects(db, token, tenant).await?));
        }
    }
    Ok(all)
}

async fn compare(db: &SqlitePool) -> sqlx::Result<()> {
    assert_eq!(answers(db).await?, Runtime::isolated().scope(answers(db)).await?);
    Ok(())
}

#[hydracache::test]
async fn each_answer_equals_the_uncached_one() -> sqlx::Result<()> {
    let (db, _directory) = database().await?;
    compare(&db).await?;
    add_project(&db, 1, "Apollo").await?;
    compare(&db).await?;
    set_role(&db, 1, 10, "viewer").await?;
    compare(&db).await?;
    set_role(&db, 1, 20, "viewer").await?;
    compare(&db).await?;
    assert!(spend(&db, 1, 3).await?);
    compare(&db).await?;
    log_out(&db, "ada-phone").await?;
    compare(&db).await?;
    log_in(&db, "ada-phone", 10).await?;
    compare(&db).await?;
    delete_tenant(&db, 2).await?;
    compare(&db).await?;
    log_out_everywhere(&db, 10).await?;
    compare(&db).await
}

#[hydracache::test]
async fn a_repeated_request_loads_nothing() -> sqlx::Result<()> {
    let (db, _directory) = database().await?;
    for _ in 0..3 {
        assert_eq!(show_projects(&db, "bob", 2).await?, Some(vec!["Gemini".to_owned()]));
    }
    let stats = [session::stats(), role::stats(), access::stats(), projects::stats()];
    assert_eq!(stats.map(|stats| stats.loads), [1; 4]);
    assert_eq!(Runtime::current().problems(), [""; 0]);
    Ok(())
}

#[tokio::test]
async fn access_ends_with_the_session_although_its_own_ttl_is_longer() -> sqlx::Result<()> {
    let clock = ManualClock::new();
    let _cache = Runtime::builder().cache(HydraCache::local().clock(clock.clone())).build().unwrap().enter();
    let (db, _directory) = database().await?;
    assert!(session(&db, "bob").await?.is_some());
    clock.advance(Duration::from_mins(56));
    assert!(access(&db, "bob", 2).await?.is_some());

    // The clock of SQLite cannot advance, so the sessions move back by as much as that of the cache advances.
    clock.advance(Duration::from_secs(270));
    sqlx::query("update sessions set ends = ends - 3630").execute(&db).await?;
    assert_eq!(access(&db, "bob", 2).await?, None);
    compare(&db).await
}

#[hydracache::test]
async fn concurrent_payments_spend_each_credit_once() -> sqlx::Result<()> {
    let (db, _directory) = database().await?;
    let pay = async || {
        let before = credits(&db, 1).await?;
        let has_paid = spend(&db, 1, 1).await?;
        assert!(!has_paid || credits(&db, 1).await? < before);
        Ok::<_, sqlx::Error>(has_paid)
    };
    let payments = try_join_all((0..16).map(|_| pay())).await?;
    assert_eq!(payments.into_iter().filter(|has_paid| *has_paid).count(), 10);
    assert_eq!(credits(&db, 1).await?, Some(0));
    Ok(())
}

/// User 10 (Ada) is a member of both tenants, and user 20 (Bob) of the second. Each session lasts an hour.
async fn database() -> sqlx::Result<(SqlitePool, TempDir)> {
    let directory = tempfile::tempdir()?;
    let patience = Duration::from_mins(10);
    let file = SqliteConnectOptions::new().filename(directory.path().join("db")).create_if_missing(true);
    let options = file.synchronous(SqliteSynchronous::Off).busy_timeout(patience);
    let db = SqlitePoolOptions::new().acquire_timeout(patience).connect_with(options).await?;
    sqlx::raw_sql(super::blocks(PAGE, "sql")[0]).execute(&db).await?;
    let rows = "insert into tenants values (1, 10), (2, 20);
        insert into members values (1, 10, 'admin'), (2, 10, 'viewer'), (2, 20, 'admin');
        insert into projects values (2, 'Gemini')";
    sqlx::raw_sql(rows).execute(&db).await?;
    for (token, user) in [("ada-phone", 10), ("ada-laptop", 10), ("bob", 20)] {
        log_in(&db, token, user).await?;
    }
    Ok((db, directory))
}

async fn log_in(db: &SqlitePool, token: &str, user: i64) -> sqlx::Result<()> {
    let query = sqlx::query("insert into sessions values ($1, $2, unixepoch() + 3600)");
    query.bind(digest(token)).bind(user).execute(db).await?;
    Ok(())
}
