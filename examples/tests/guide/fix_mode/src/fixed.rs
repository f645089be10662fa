use hydracache::prelude::*;
use sqlx::SqlitePool;

#[derive(Clone, Debug, PartialEq)]
struct Post {
    id: i64,
    title: String,
    views: i64,
}

#[cached(skip(db), ttl = "5m", tags = ["posts.id:?", "posts.id:{id}"])]
async fn post(db: &SqlitePool, id: i64) -> sqlx::Result<Option<Post>> {
    let query = sqlx::query_as("select id, title, views from posts where id = $1").bind(id);
    Ok(query.fetch_optional(db).await?.map(|(id, title, views)| Post { id, title, views }))
}

#[cached(skip(db), ttl = "5m", tags = ["posts.topic_id:{topic}"],
    for each in result.iter() { tags = ["posts.id:{each.id}"] })]
async fn posts_of(db: &SqlitePool, topic: i64) -> sqlx::Result<Vec<Post>> {
    let query = sqlx::query_as("select id, title, views from posts where topic_id = $1 order by id");
    let rows = query.bind(topic).fetch_all(db).await?;
    Ok(rows.into_iter().map(|(id, title, views)| Post { id, title, views }).collect())
}

#[hydracache::invalidates(tags = ["posts.id:{result}", "posts.topic_id:{topic}"], new_row)]
async fn add_post(db: &SqlitePool, topic: i64, title: &str) -> sqlx::Result<i64> {
    let query = sqlx::query_scalar("insert into posts (topic_id, title) values ($1, $2) returning id");
    query.bind(topic).bind(title).fetch_one(db).await
}

#[hydracache::invalidates(tags = ["posts.id:{id}"])]
async fn rename_post(db: &SqlitePool, id: i64, title: &str) -> sqlx::Result<()> {
    sqlx::query("update posts set title = $2 where id = $1").bind(id).bind(title).execute(db).await?;
    Ok(())
}

async fn count_view(db: &SqlitePool, id: i64) -> sqlx::Result<()> {
    sqlx::query("update posts set views = views + 1 where id = $1").bind(id).execute(db).await?;
    Ok(())
}
