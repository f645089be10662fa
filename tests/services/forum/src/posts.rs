use hydracache::prelude::*;
use sqlx::{Result, SqlitePool, query, query_as, query_scalar};

use crate::users::User;

#[derive(Clone, Debug, PartialEq, HydraCacheEntity)]
#[hydracache(entity = "post", collection = "posts")]
pub struct Post {
    #[hydracache(id)]
    pub id: i64,
    pub body: String,
    pub author: User,
}

#[cached(skip(db), only = ["posts", "posts_of:{topic}"])]
pub async fn posts_of(db: &SqlitePool, topic: i64) -> Result<Vec<Post>> {
    let select = query_as(
        "select p.id, p.body, u.id, u.name
         from posts p
         join users u on u.id = p.author_id
         where p.topic_id = $1
         order by p.id",
    );
    let rows = select.bind(topic).fetch_all(db).await?.into_iter();
    Ok(rows.map(|(id, body, user, name)| Post { id, body, author: User { id: user, name } }).collect())
}

#[cached(skip(db), tags = ["post:*"])]
pub async fn topic_size(db: &SqlitePool, topic: i64) -> Result<Option<i64>> {
    query_scalar("select size from topic_sizes where topic_id = $1").bind(topic).fetch_optional(db).await
}

#[invalidates(tags = ["post:{result}", "posts_of:{topic}"], new_row)]
pub async fn reply(db: &SqlitePool, topic: i64, author: i64, body: &str) -> Result<i64> {
    insert_post(db, topic, author, body.trim()).await
}

pub(crate) async fn insert_post(db: &SqlitePool, topic: i64, author: i64, body: &str) -> Result<i64> {
    let insert = query("insert into posts (topic_id, author_id, body) values ($1, $2, $3)");
    Ok(insert.bind(topic).bind(author).bind(body).execute(db).await?.last_insert_rowid())
}

/// No cached query uses this column.
pub async fn set_flag(db: &SqlitePool, id: i64, flagged: bool) -> Result<()> {
    query("update posts set flagged = $2 where id = $1").bind(id).bind(flagged).execute(db).await.map(drop)
}

/// No cached query uses this table.
pub async fn like(db: &SqlitePool, post: i64, user: i64) -> Result<()> {
    query("insert or ignore into likes values ($1, $2)").bind(post).bind(user).execute(db).await.map(drop)
}
