use hydracache::prelude::*;
use sqlx::{Result, SqlitePool, query, query_as};

#[derive(Clone, Debug, PartialEq, HydraCacheEntity)]
#[hydracache(entity = "user", collection = "users")]
pub struct User {
    #[hydracache(id)]
    pub id: i64,
    pub name: String,
}

#[cached(skip(db), tags = ["user:{id}"])]
pub async fn user(db: &SqlitePool, id: i64) -> Result<Option<User>> {
    let row = query_as("select id, name from users where id = $1").bind(id).fetch_optional(db).await?;
    Ok(row.map(|(id, name)| User { id, name }))
}

#[cached(skip(db), only = [])]
pub async fn by_email(db: &SqlitePool, email: &str) -> Result<Option<User>> {
    let row = query_as("select id, name from users where email = $1").bind(email).fetch_optional(db).await?;
    Ok(row.map(|(id, name)| User { id, name }))
}

#[invalidates(tags = ["user:{result}"], new_row)]
pub async fn sign_up(db: &SqlitePool, name: &str, email: &str) -> Result<i64> {
    let insert = query("insert into users (name, email) values ($1, $2)").bind(name).bind(email);
    Ok(insert.execute(db).await?.last_insert_rowid())
}

#[invalidates(tags = ["user:{id}"])]
pub async fn rename_user(db: &SqlitePool, id: i64, name: &str) -> Result<()> {
    query("update users set name = $2 where id = $1").bind(id).bind(name).execute(db).await.map(drop)
}

/// No cached query uses this column.
pub async fn set_nickname(db: &SqlitePool, id: i64, name: &str) -> Result<()> {
    query("update users set nickname = $2 where id = $1").bind(id).bind(name).execute(db).await.map(drop)
}

#[invalidates(tags = ["user:{id}", "posts"])]
pub async fn delete_user(db: &SqlitePool, id: i64) -> Result<()> {
    query("delete from users where id = $1").bind(id).execute(db).await.map(drop)
}
