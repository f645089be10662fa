use hydracache::prelude::*;
use sqlx::{Result, SqlitePool, query, query_scalar};

use crate::topics::topics_of;

#[cached(skip(db), tags = ["board:{id}"])]
pub async fn heading(db: &SqlitePool, id: i64) -> Result<String> {
    let title = title_of(db, id).await?.unwrap_or_default();
    let topics = topics_of(db, id).await?.len();
    Ok(format!("{title}: {topics} topics"))
}

async fn title_of(db: &SqlitePool, id: i64) -> Result<Option<String>> {
    query_scalar("select title from boards where id = $1").bind(id).fetch_optional(db).await
}

#[invalidates(tags = ["board:{id}"])]
pub async fn rename_board(db: &SqlitePool, id: i64, title: &str) -> Result<()> {
    query("update boards set title = $2 where id = $1").bind(id).bind(title).execute(db).await.map(drop)
}

#[invalidates(tags = ["board:{id}", "topics", "posts"])]
pub async fn delete_board(db: &SqlitePool, id: i64) -> Result<()> {
    query("delete from boards where id = $1").bind(id).execute(db).await.map(drop)
}
