//! Strings as keys in PostgreSQL.

use hydracache::prelude::*;
use sqlx::{PgPool as Db, Result, query, query_scalar};

#[cached(skip(db))]
pub async fn by_plain(db: &Db, name: &str) -> Result<Option<i32>> {
    query_scalar("select uses from plain where name = $1").bind(name).fetch_optional(db).await
}
pub async fn use_plain(db: &Db, name: &str) -> Result<()> {
    query("update plain set uses = 9 where name = $1").bind(name).execute(db).await.map(drop)
}
#[cached(skip(db))]
pub async fn by_short(db: &Db, name: &str) -> Result<Option<i32>> {
    query_scalar("select uses from short where name = $1").bind(name).fetch_optional(db).await
}
pub async fn use_short(db: &Db, name: &str) -> Result<()> {
    query("update short set uses = 9 where name = $1").bind(name).execute(db).await.map(drop)
}
#[cached(skip(db))]
pub async fn by_padded(db: &Db, name: &str) -> Result<Option<i32>> {
    query_scalar("select uses from padded where name = $1").bind(name).fetch_optional(db).await
}
pub async fn use_padded(db: &Db, name: &str) -> Result<()> {
    query("update padded set uses = 9 where name = $1").bind(name).execute(db).await.map(drop)
}
#[cached(skip(db))]
pub async fn by_folded(db: &Db, name: &str) -> Result<Option<i32>> {
    query_scalar("select uses from folded where name = $1").bind(name).fetch_optional(db).await
}
pub async fn use_folded(db: &Db, name: &str) -> Result<()> {
    query("update folded set uses = 9 where name = $1").bind(name).execute(db).await.map(drop)
}
#[cached(skip(db))]
pub async fn by_collated(db: &Db, name: &str) -> Result<Option<i32>> {
    query_scalar("select uses from collated where name = $1").bind(name).fetch_optional(db).await
}
pub async fn use_collated(db: &Db, name: &str) -> Result<()> {
    query("update collated set uses = 9 where name = $1").bind(name).execute(db).await.map(drop)
}
#[cached(skip(db))]
pub async fn by_domained(db: &Db, name: &str) -> Result<Option<i32>> {
    query_scalar("select uses from domained where name = $1").bind(name).fetch_optional(db).await
}
pub async fn use_domained(db: &Db, name: &str) -> Result<()> {
    query("update domained set uses = 9 where name = $1").bind(name).execute(db).await.map(drop)
}
#[cached(skip(db))]
pub async fn by_altered(db: &Db, name: &str) -> Result<Option<i32>> {
    query_scalar("select uses from altered where name = $1").bind(name).fetch_optional(db).await
}
pub async fn use_altered(db: &Db, name: &str) -> Result<()> {
    query("update altered set uses = 9 where name = $1").bind(name).execute(db).await.map(drop)
}
#[cached(skip(db))]
pub async fn by_lowered(db: &Db, name: &str) -> Result<Option<i32>> {
    query_scalar("select uses from lowered where name = $1").bind(name).fetch_optional(db).await
}
pub async fn use_lowered(db: &Db, name: &str) -> Result<()> {
    query("update lowered set uses = 9 where name = $1").bind(name).execute(db).await.map(drop)
}

#[cached(skip(db))]
pub async fn by_triggered(db: &Db, name: &str) -> Result<Option<i32>> {
    query_scalar("select uses from triggered where name = $1").bind(name).fetch_optional(db).await
}
#[cached(skip(db))]
pub async fn by_cast_to_citext(db: &Db, name: &str) -> Result<Option<i32>> {
    query_scalar("select uses from folded where name = $1::citext").bind(name).fetch_optional(db).await
}
#[cached(skip(db))]
pub async fn by_cast_to_short(db: &Db, name: &str) -> Result<Option<i32>> {
    query_scalar("select uses from plain where name = $1::varchar(2)").bind(name).fetch_optional(db).await
}
#[cached(skip(db))]
pub async fn by_collate(db: &Db, name: &str) -> Result<Option<i32>> {
    query_scalar("select max(uses) from plain where name = $1 collate any_case having count(*) > 0").bind(name).fetch_optional(db).await
}
#[cached(skip(db))]
pub async fn by_join(db: &Db, name: &str) -> Result<Option<i32>> {
    query_scalar("select max(p.uses) from plain p join collated c on c.name = p.name where c.name = $1 having count(*) > 0").bind(name).fetch_optional(db).await
}

pub async fn put_plain(db: &Db, name: &str) -> Result<()> {
    query("insert into plain (name, uses) values ($1, 9) on conflict (name) do update set uses = 9").bind(name).execute(db).await.map(drop)
}
pub async fn put_short(db: &Db, name: &str) -> Result<()> {
    query("insert into short (name, uses) values ($1, 9) on conflict (name) do update set uses = 9").bind(name).execute(db).await.map(drop)
}
pub async fn put_padded(db: &Db, name: &str) -> Result<()> {
    query("insert into padded (name, uses) values ($1, 9) on conflict (name) do update set uses = 9").bind(name).execute(db).await.map(drop)
}
pub async fn put_folded(db: &Db, name: &str) -> Result<()> {
    query("insert into folded (name, uses) values ($1, 9) on conflict (name) do update set uses = 9").bind(name).execute(db).await.map(drop)
}
pub async fn put_collated(db: &Db, name: &str) -> Result<()> {
    query("insert into collated (name, uses) values ($1, 9) on conflict (name) do update set uses = 9").bind(name).execute(db).await.map(drop)
}
pub async fn put_lowered(db: &Db, name: &str) -> Result<()> {
    query("insert into lowered (name, uses) values ($1, 9) on conflict (lower(name)) do update set uses = 9").bind(name).execute(db).await.map(drop)
}
pub async fn add_short(db: &Db, name: &str) -> Result<()> {
    query("insert into short (name, uses) values ($1, 9)").bind(name).execute(db).await.map(drop)
}
pub async fn add_triggered(db: &Db, name: &str) -> Result<()> {
    query("insert into triggered (name, uses) values ($1, 9)").bind(name).execute(db).await.map(drop)
}
pub async fn add_by_cast(db: &Db, name: &str) -> Result<()> {
    query("insert into plain (name, uses) values ($1::varchar(2), 9)").bind(name).execute(db).await.map(drop)
}
pub async fn rename_short(db: &Db, old: &str, name: &str) -> Result<()> {
    query("update short set name = $2 where name = $1").bind(old).bind(name).execute(db).await.map(drop)
}
