//! The recipe of the guide for `#[sqlx::test]`, with a server. The attribute compiles the drivers a second
//! time, so this test is not in the workspace.

use hydracache::prelude::*;
use sqlx::SqlitePool;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

#[cached(skip(pool))]
async fn name(pool: SqlitePool) -> String {
    sqlx::query_scalar("select name from users").fetch_one(&pool).await.unwrap()
}

async fn assert_served(pool: SqlitePool, own: &str) {
    sqlx::query("create table users as select $1 as name").bind(own).execute(&pool).await.unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
    tokio::spawn(axum::serve(listener, axum::Router::new().fallback(|| name(pool))).into_future());
    client.write_all(b"GET / HTTP/1.0\r\n\r\n").await.unwrap();
    let mut answer = String::new();
    client.read_to_string(&mut answer).await.unwrap();
    assert_eq!((answer.lines().last(), name::stats().loads), (Some(own), 1));
}

#[sqlx::test]
async fn one_test_gets_its_own_row(pool: SqlitePool) {
    let _cache = Runtime::isolated().enter();
    assert_served(pool, "one").await;
}

#[sqlx::test]
async fn another_test_gets_its_own_row(pool: SqlitePool) {
    let _cache = Runtime::isolated().enter();
    assert_served(pool, "another").await;
}

#[cached(skip(pool))]
async fn title(pool: &SqlitePool) -> String {
    sqlx::query_scalar("select title from posts").fetch_one(pool).await.unwrap()
}

async fn assert_own_title(pool: SqlitePool, own: &str) {
    sqlx::query("create table posts as select $1 as title").bind(own).execute(&pool).await.unwrap();
    assert_eq!(title(&pool).await, own);
}

#[sqlx::test]
async fn one_test_gets_its_own_row_from_the_default_cache(pool: SqlitePool) {
    assert_own_title(pool, "one").await;
}

#[sqlx::test]
async fn another_test_gets_its_own_row_from_the_default_cache(pool: SqlitePool) {
    assert_own_title(pool, "another").await;
}
