use hydracache::prelude::*;
use sqlx::{QueryBuilder, Result, SqlitePool, query, query_as};

#[derive(Clone, Debug, PartialEq, HydraCacheEntity)]
#[hydracache(entity = "topic", collection = "topics")]
pub struct Topic {
    #[hydracache(id)]
    pub id: i64,
    pub title: String,
}

#[cached(skip(db), only = ["topics", "topics_of:{board}"])]
pub async fn topics_of(db: &SqlitePool, board: i64) -> Result<Vec<Topic>> {
    let select = query_as("select id, title from topics where board_id = $1 order by id").bind(board);
    Ok(select.fetch_all(db).await?.into_iter().map(|(id, title)| Topic { id, title }).collect())
}

#[cached(skip(db), tags = ["topic:*"])]
pub async fn search(db: &SqlitePool, words: &str) -> Result<Vec<String>> {
    let mut select = QueryBuilder::new("select topics.title from topics");
    select.push(" where true");
    for word in words.split_whitespace() {
        select.push(" and topics.title like ").push_bind(format!("%{word}%"));
    }
    select.push(" order by topics.id").build_query_scalar().fetch_all(db).await
}

#[invalidates(tags = ["topic:{result}", "topics_of:{board}"], new_row)]
pub async fn open_topic(db: &SqlitePool, board: i64, title: &str) -> Result<i64> {
    let insert = query("insert into topics (board_id, title) values ($1, $2)").bind(board).bind(title);
    Ok(insert.execute(db).await?.last_insert_rowid())
}

#[invalidates(tags = ["topic:{id}"])]
pub async fn retitle(db: &SqlitePool, id: i64, title: &str) -> Result<()> {
    query("update topics set title = $2 where id = $1").bind(id).bind(title).execute(db).await.map(drop)
}
