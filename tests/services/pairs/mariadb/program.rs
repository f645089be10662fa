//! Strings as keys in MariaDB, which ignores their case and trailing spaces.

use hydracache::prelude::*;
use sqlx::{MySqlPool as Db, Result, query, query_scalar};

#[cached(skip(db))]
pub async fn by_plain(db: &Db, name: &str) -> Result<Option<i32>> {
    query_scalar("select uses from plain where name = ?").bind(name).fetch_optional(db).await
}
pub async fn use_plain(db: &Db, name: &str) -> Result<()> {
    query("update plain set uses = 9 where name = ?").bind(name).execute(db).await.map(drop)
}
#[cached(skip(db))]
pub async fn by_short(db: &Db, name: &str) -> Result<Option<i32>> {
    query_scalar("select uses from short where name = ?").bind(name).fetch_optional(db).await
}
pub async fn use_short(db: &Db, name: &str) -> Result<()> {
    query("update short set uses = 9 where name = ?").bind(name).execute(db).await.map(drop)
}
#[cached(skip(db))]
pub async fn by_padded(db: &Db, name: &str) -> Result<Option<i32>> {
    query_scalar("select uses from padded where name = ?").bind(name).fetch_optional(db).await
}
pub async fn use_padded(db: &Db, name: &str) -> Result<()> {
    query("update padded set uses = 9 where name = ?").bind(name).execute(db).await.map(drop)
}
#[cached(skip(db))]
pub async fn by_exact(db: &Db, name: &str) -> Result<Option<i32>> {
    query_scalar("select uses from exact where name = ?").bind(name).fetch_optional(db).await
}
pub async fn use_exact(db: &Db, name: &str) -> Result<()> {
    query("update exact set uses = 9 where name = ?").bind(name).execute(db).await.map(drop)
}

#[cached(skip(db))]
pub async fn by_number(db: &Db, id: i32) -> Result<Option<i32>> {
    query_scalar("select uses from numbered where id = ?").bind(id).fetch_optional(db).await
}

pub async fn put_short(db: &Db, name: &str) -> Result<()> {
    query("insert into short (name, uses) values (?, 9) on duplicate key update uses = 9").bind(name).execute(db).await.map(drop)
}
pub async fn put_padded(db: &Db, name: &str) -> Result<()> {
    query("insert into padded (name, uses) values (?, 9) on duplicate key update uses = 9").bind(name).execute(db).await.map(drop)
}
pub async fn put_exact(db: &Db, name: &str) -> Result<()> {
    query("insert into exact (name, uses) values (?, 9) on duplicate key update uses = 9").bind(name).execute(db).await.map(drop)
}
pub async fn use_number(db: &Db, id: i32) -> Result<()> {
    query("update numbered set uses = 9 where id = ?").bind(id).execute(db).await.map(drop)
}
/// It may meet the row with the name instead.
pub async fn put_number(db: &Db, id: i32, name: &str) -> Result<()> {
    query("insert into numbered (id, name, uses) values (?, ?, 9) on duplicate key update uses = 9").bind(id).bind(name).execute(db).await.map(drop)
}
pub async fn replace_number(db: &Db, id: i32, name: &str) -> Result<()> {
    query("replace into numbered (id, name, uses) values (?, ?, 9)").bind(id).bind(name).execute(db).await.map(drop)
}
