//! The service of the guide: `docs/guide/invalidation.md` explains it, and `several_processes.md` starts two
//! replicas. A test compares this file with those pages.

use std::env;
use std::error::Error;

use axum::extract::{Path, State};
use axum::{Json, Router, http::StatusCode, routing::get};
use hydracache::prelude::*;
use serde::{Deserialize, Serialize};
use sqlx::SqlitePool;

#[derive(Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "user", collection = "users")]
struct User {
    #[hydracache(id)]
    id: i64,
    name: String,
}

#[cached(name = "users.get", skip(db), tags = ["user:{id}"], ttl = "5m")]
async fn user(db: &SqlitePool, id: i64) -> sqlx::Result<Option<User>> {
    let query = sqlx::query_as("select id, name from users where id = $1").bind(id);
    Ok(query.fetch_optional(db).await?.map(|(id, name)| User { id, name }))
}

#[cached(name = "users.all", skip(db), tags = ["users"], ttl = "5m")]
async fn all_users(db: &SqlitePool) -> sqlx::Result<Vec<User>> {
    let rows = sqlx::query_as("select id, name from users order by id").fetch_all(db).await?;
    Ok(rows.into_iter().map(|(id, name)| User { id, name }).collect())
}

#[invalidates(tags = ["user:{id}"])]
async fn save_user(db: &SqlitePool, id: i64, name: &str) -> sqlx::Result<()> {
    sqlx::query("replace into users values ($1, $2)").bind(id).bind(name).execute(db).await?;
    Ok(())
}

async fn show(db: State<SqlitePool>, Path(id): Path<i64>) -> Result<Json<User>, StatusCode> {
    user(&db, id).await.map_err(internal)?.map(Json).ok_or(StatusCode::NOT_FOUND)
}

async fn list(db: State<SqlitePool>) -> Result<Json<Vec<User>>, StatusCode> {
    all_users(&db).await.map(Json).map_err(internal)
}

async fn save(db: State<SqlitePool>, Path(id): Path<i64>, name: String) -> Result<(), StatusCode> {
    save_user(&db, id, &name).await.map_err(internal)
}

fn internal(error: impl Error) -> StatusCode {
    eprintln!("{error}");
    StatusCode::INTERNAL_SERVER_ERROR
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    tracing_subscriber::fmt().init();
    install_cache()?;

    let db = SqlitePool::connect(&env::var("DATABASE_URL")?).await?;
    sqlx::query("create table if not exists users (id integer primary key, name text)").execute(&db).await?;

    let app = Router::new()
        .route("/users", get(list))
        .route("/users/{id}", get(show).put(save))
        .layer(hydracache::writes::ReadYourWritesLayer::new())
        .nest_service("/cache", hydracache::actuator::HydraCacheActuator::discover().routes())
        .with_state(db);
    let listener = tokio::net::TcpListener::bind(env::var("LISTEN")?).await?;
    println!("listening on http://{}", listener.local_addr()?);
    Ok(axum::serve(listener, app).await?)
}

fn install_cache() -> Result<(), Box<dyn Error>> {
    let stream = format!("users-{}", env::var("APP_ENV")?);
    let bus = hydracache::bus::RedisBus::connect(env::var("REDIS_URL")?)?.stream(stream);
    let cache = HydraCache::local().max_capacity(100_000).invalidation_bus(bus);
    Runtime::builder().cache(cache).install()?;
    Ok(())
}

#[test]
fn no_write_forgets_the_cache() {
    hydracache_check::queries().directory("src/bin/users.rs").run();
}

#[hydracache::test(audit(max_age = "0s"))]
async fn no_write_leaves_a_stale_value() -> sqlx::Result<()> {
    let db = SqlitePool::connect("sqlite::memory:").await?;
    sqlx::query("create table users (id integer primary key, name text)").execute(&db).await?;
    let read_all = async || {
        user(&db, 7).await?;
        all_users(&db).await
    };

    read_all().await?;
    save_user(&db, 7, "Ada").await?;
    read_all().await?;
    save_user(&db, 7, "Grace").await?;
    read_all().await?;
    Ok(())
}
