//! The types and the reads with SQL in strings. `writes.rs` continues this file.

use hydracache::prelude::*;
use sqlx::sqlite::SqliteRow;
use sqlx::{Error, FromRow, Result, Row as _, Sqlite, SqlitePool as Db, query, query_as, query_scalar};
use uuid::Uuid;

#[derive(Clone, Debug, FromRow)]
pub struct Post { pub id: i64, pub topic_id: i64, pub author_id: i64, pub title: String }
#[derive(Clone, Debug, FromRow)]
pub struct User { pub id: i64, pub name: String }
#[derive(Clone, Debug, FromRow)]
pub struct Stars { pub id: i64, pub score: u8 }
#[derive(Clone, Debug, FromRow)]
pub struct Seat { pub id: i64, pub holder: String }
#[derive(Clone, Debug, FromRow)]
pub struct Slot { pub id: i64, pub code: String }
/// Its `id` is not the post's.
#[derive(Clone, Debug, FromRow)]
pub struct Renamed { #[sqlx(rename = "author_id")] pub id: i64, #[sqlx(rename = "id")] pub number: i64, pub title: String }
#[derive(Clone, Debug, FromRow)]
pub struct Skipped { #[sqlx(skip)] pub id: i64, pub title: String }
#[derive(Clone, Debug, FromRow)]
pub struct Card { pub id: i64, pub room: i64, pub size: i64, pub text: String }
#[derive(Clone, Debug)]
pub struct ByHand { pub id: i64, pub title: String }
impl FromRow<'_, SqliteRow> for ByHand {
    fn from_row(row: &SqliteRow) -> Result<Self> { Ok(Self { id: row.try_get("author_id")?, title: row.try_get("title")? }) }
}

#[derive(Clone, Copy, Debug, KeySegment, sqlx::Type)]
#[sqlx(transparent)]
pub struct PostId(pub i64);

/// The database gets it in lower case.
#[derive(Clone, Debug, KeySegment)]
pub struct Code(pub String);
impl sqlx::Type<Sqlite> for Code {
    fn type_info() -> sqlx::sqlite::SqliteTypeInfo { <String as sqlx::Type<Sqlite>>::type_info() }
}
impl sqlx::Encode<'_, Sqlite> for Code {
    fn encode_by_ref(&self, buffer: &mut <Sqlite as sqlx::Database>::ArgumentBuffer) -> Result<sqlx::encode::IsNull, sqlx::error::BoxDynError> {
        <String as sqlx::Encode<Sqlite>>::encode(self.0.to_lowercase(), buffer)
    }
}

// Reads by a key.

#[cached(skip(db))]
pub async fn post(db: &Db, id: i64) -> Result<Option<Post>> {
    query_as("select id, topic_id, author_id, title from posts where id = $1").bind(id).fetch_optional(db).await
}
#[cached(skip(db))]
pub async fn by_cast(db: &Db, id: u64) -> Result<Option<String>> {
    query_scalar("select title from posts where id = $1").bind(id as i64).fetch_optional(db).await
}
#[cached(skip(db))]
pub async fn by_newtype(db: &Db, id: PostId) -> Result<String> {
    query_scalar("select title from posts where id = $1").bind(id).fetch_one(db).await
}
#[cached(skip(db))]
pub async fn by_arithmetic(db: &Db, id: i64) -> Result<Option<String>> {
    query_scalar("select title from posts where id = $1").bind(id + 1).fetch_optional(db).await
}
#[cached(skip(db))]
pub async fn by_digits(db: &Db, id: &str) -> Result<Option<String>> {
    query_scalar("select title from posts where id = $1").bind(id).fetch_optional(db).await
}
#[cached(skip(db))]
pub async fn by_slug(db: &Db, slug: &str) -> Result<Option<Post>> {
    query_as("select id, topic_id, author_id, title from posts where slug = $1").bind(slug).fetch_optional(db).await
}
#[cached(skip(db))]
pub async fn by_lowercase(db: &Db, slug: &str) -> Result<Option<Post>> {
    query_as("select id, topic_id, author_id, title from posts where slug = $1").bind(slug.to_lowercase()).fetch_optional(db).await
}
#[cached(skip(db))]
pub async fn by_email(db: &Db, email: String) -> Result<User> {
    query_as("select id, name from users where email = $1").bind(email.as_str()).fetch_one(db).await
}
#[cached(skip(db))]
pub async fn token(db: &Db, id: Uuid) -> Result<Option<i64>> {
    query_scalar("select uses from tokens where id = $1").bind(id.to_string()).fetch_optional(db).await
}
#[cached(skip(db))]
pub async fn nick(db: &Db, name: &str) -> Result<Option<i64>> {
    query_scalar("select uses from nicks where name = $1").bind(name).fetch_optional(db).await
}
#[cached(skip(db))]
pub async fn label(db: &Db, name: &str) -> Result<Option<i64>> {
    query_scalar("select uses from labels where name = $1").bind(name).fetch_optional(db).await
}
#[cached(skip(db))]
pub async fn note(db: &Db, code: &str) -> Result<Option<String>> {
    query_scalar("select body from notes where code = $1").bind(code).fetch_optional(db).await
}
#[cached(skip(db))]
pub async fn note_in_any_case(db: &Db, code: &str) -> Result<Option<String>> {
    query_scalar("select body from notes where code = $1 collate nocase").bind(code).fetch_optional(db).await
}

// Reads that may get the tags of their rows.

#[cached(skip(db))]
pub async fn list(db: &Db, topic: i64) -> Result<Vec<Post>> {
    query_as("select id, topic_id, author_id, title from posts where topic_id = $1 order by score").bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn filtered(db: &Db, topic: i64) -> Result<Vec<Post>> {
    query_as("select id, topic_id, author_id, title from posts where topic_id = $1 and score > 2 order by id").bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn page(db: &Db, topic: i64, page: i64) -> Result<Vec<Post>> {
    let select = query_as("select id, topic_id, author_id, title from posts where topic_id = $1 order by score desc limit 2 offset $2");
    select.bind(topic).bind(page * 2).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn page_by_position(db: &Db, topic: i64) -> Result<Vec<Post>> {
    query_as("select id, topic_id, author_id, title from posts where topic_id = $1 order by 4, 1 limit 1").bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn page_by_alias(db: &Db, topic: i64) -> Result<Vec<Seat>> {
    query_as("select id, title as holder from posts where topic_id = $1 order by holder, id limit 1").bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn first(db: &Db, topic: i64) -> Result<Option<Post>> {
    query_as("select id, topic_id, author_id, title from posts where topic_id = $1 order by score desc").bind(topic).fetch_optional(db).await
}
#[cached(skip(db))]
pub async fn top(db: &Db, limit: i64) -> Result<Vec<Post>> {
    query_as("select id, topic_id, author_id, title from posts order by score desc limit $1").bind(limit).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn mapped(db: &Db, author: i64) -> Result<Vec<User>> {
    let rows = query_as("select id, title from posts where author_id = $1 order by id").bind(author).fetch_all(db).await?;
    Ok(rows.into_iter().map(|(id, name)| User { id, name }).collect())
}
#[cached(skip(db))]
pub async fn tuples(db: &Db, topic: i64) -> Result<Vec<(String, i64)>> {
    query_as("select title, id from posts where topic_id = $1 order by id").bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn through_helper(db: &Db, topic: i64) -> Result<Vec<Post>> {
    select_posts(db, topic).await
}
async fn select_posts(db: &Db, parent: i64) -> Result<Vec<Post>> {
    query_as("select * from posts where topic_id = $1 order by id").bind(parent).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn joined(db: &Db, topic: i64) -> Result<Vec<Post>> {
    let select = query_as("select p.id, p.topic_id, p.author_id, p.title || u.name as title from posts p join users u on u.id = p.author_id
        where p.topic_id = $1 and u.active order by p.id");
    select.bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn left_joined(db: &Db, topic: i64) -> Result<Vec<Post>> {
    let select = query_as("select p.id, p.topic_id, p.author_id, coalesce(b.reason, p.title) as title from posts p
        left join bans b on b.user_id = p.author_id where p.topic_id = $1 order by p.id");
    select.bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn in_plain_view(db: &Db, topic: i64) -> Result<Vec<Post>> {
    query_as("select * from liked where topic_id = $1 order by id").bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn search(db: &Db, start: &str) -> Result<Vec<Post>> {
    query_as("select id, topic_id, author_id, title from posts where title like $1 || '%' order by id").bind(start).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn either(db: &Db, topic: i64) -> Result<Vec<Post>> {
    query_as("select id, topic_id, author_id, title from posts where topic_id = $1 or score > 8 order by id").bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn seats(db: &Db, room: i64) -> Result<Vec<Seat>> {
    query_as("select id, holder from seats where room = $1 order by id").bind(room).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn slots(db: &Db, room: i64) -> Result<Vec<Slot>> {
    query_as("select id, code from slots where room = $1 order by id").bind(room).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn liked_by_slug(db: &Db, slug: &str) -> Result<Option<Post>> {
    query_as("select * from posts where slug = $1 and score > 2").bind(slug).fetch_optional(db).await
}
#[cached(skip(db))]
pub async fn liked_or_error(db: &Db, slug: &str) -> Result<Post> {
    query_as("select * from posts where slug = $1 and score > 2").bind(slug).fetch_one(db).await
}
#[cached(skip(db))]
pub async fn caller_of_liked(db: &Db, slug: &str) -> Option<Post> {
    liked_or_error(db, slug).await.ok()
}
#[cached(skip(db))]
pub async fn joined_on_a_filter(db: &Db, topic: i64) -> Result<Vec<(i64, i64, Option<i64>)>> {
    query_as("select p.id, p.author_id, b.user_id from posts p left join bans b on b.user_id = p.author_id and b.reason = 'new'
        where p.topic_id = $1 order by p.id").bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn joined_child(db: &Db, topic: i64) -> Result<Vec<(i64, i64)>> {
    query_as("select p.id, p.author_id from posts p join bans b on b.user_id = p.author_id
        where p.topic_id = $1 and b.reason = 'new' order by p.id").bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn first_child(db: &Db, topic: i64) -> Result<Option<(i64, i64, String)>> {
    query_as("select t.id, p.id, p.title from topics t join posts p on p.topic_id = t.id where t.id = $1 order by p.score").bind(topic).fetch_optional(db).await
}
#[cached(skip(db))]
pub async fn page_by_parent(db: &Db, topic: i64) -> Result<Vec<(i64, i64)>> {
    query_as("select p.id, u.id from posts p join users u on u.id = p.author_id where p.topic_id = $1 order by u.name, p.id limit 1").bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn nicks(db: &Db, least: i64) -> Result<Vec<(String, i64)>> {
    query_as("select name, uses from nicks where uses >= $1 order by 1").bind(least).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn labels(db: &Db, least: i64) -> Result<Vec<(String, i64)>> {
    query_as("select name, uses from labels where length(name) >= $1 order by 1").bind(least).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn cards_of_size(db: &Db, size: i64) -> Result<Vec<Card>> {
    query_as("select * from cards where size = $1 order by id").bind(size).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn shortest_card(db: &Db, room: i64) -> Result<Vec<Card>> {
    query_as("select * from cards where room = $1 order by size limit 1").bind(room).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn card_by_text(db: &Db, text: &str) -> Result<Option<Card>> {
    query_as("select * from cards where text = $1 order by id").bind(text).fetch_optional(db).await
}
#[cached(skip(db))]
pub async fn count_of_size(db: &Db, size: i64) -> Result<(i64,)> {
    query_as("select count(*) from cards where size = $1").bind(size).fetch_one(db).await
}
/// One row has a negative score, so this fails for its topic.
#[cached(skip(db))]
pub async fn stars(db: &Db, topic: i64) -> Result<Vec<Stars>> {
    query_as("select id, score from posts where topic_id = $1 order by id").bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn caller_of_stars(db: &Db, topic: i64) -> Option<Vec<Stars>> {
    stars(db, topic).await.ok()
}

// These reads use the macros of sqlx.

#[cached(skip(db))]
pub async fn macro_by_id(db: &Db, id: PostId) -> Result<Option<String>> {
    query_scalar!("select title from posts where id = $1", id as PostId).fetch_optional(db).await
}
#[cached(skip(db))]
pub async fn macro_by_cast(db: &Db, id: u64) -> Result<Option<String>> {
    query_scalar!("select title from posts where id = $1", id as i64).fetch_optional(db).await
}
#[cached(skip(db))]
pub async fn macro_list(db: &Db, topic: i64) -> Result<Vec<Post>> {
    query_as!(Post, r#"select id as "id!", topic_id, author_id, title from posts where topic_id = $1 order by id"#, topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn macro_mapped(db: &Db, author: i64) -> Result<Vec<User>> {
    let rows = query!(r#"select id as "id!: i64", title from posts where author_id = $1 order by id"#, author as _).fetch_all(db).await?;
    Ok(rows.into_iter().map(|row| User { id: row.id, name: row.title }).collect())
}
#[cached(skip(db))]
pub async fn macro_with_another_id(db: &Db, topic: i64) -> Result<Vec<User>> {
    query_as!(User, r#"select author_id as "id!", title as name from posts where topic_id = $1 order by posts.id"#, topic).fetch_all(db).await
}

// Reads that depend on rows which they do not hold.

#[cached(skip(db))]
pub async fn count(db: &Db, topic: i64) -> Result<i64> {
    query_scalar("select count(*) from posts where topic_id = $1").bind(topic).fetch_one(db).await
}
#[cached(skip(db))]
pub async fn whole_table(db: &Db) -> Result<Vec<Post>> {
    query_as("select id, topic_id, author_id, title from posts order by id").fetch_all(db).await
}
#[cached(skip(db))]
pub async fn grouped(db: &Db, topic: i64) -> Result<Vec<(i64, i64)>> {
    query_as("select id, max(score) from posts where topic_id = $1 group by author_id order by id").bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn distinct(db: &Db, topic: i64) -> Result<Vec<User>> {
    let select = query_as("select distinct u.id, p.title as name from posts p join users u on u.id = p.author_id where p.topic_id = $1 order by 1, 2");
    select.bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn anti_join(db: &Db, topic: i64) -> Result<Vec<Post>> {
    let select = query_as("select p.id, p.topic_id, p.author_id, p.title from posts p left join bans b on b.user_id = p.author_id
        where p.topic_id = $1 and b.user_id is null order by p.id");
    select.bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn hidden_anti_join(db: &Db, topic: i64) -> Result<Vec<Post>> {
    let select = query_as("select p.id, p.topic_id, p.author_id, p.title from posts p left join bans b on b.user_id = p.author_id
        where p.topic_id = $1 and coalesce(b.reason, '') = '' order by p.id");
    select.bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn subquery(db: &Db, topic: i64) -> Result<Vec<Post>> {
    let select = query_as("select id, topic_id, author_id, title from posts where topic_id = $1 and score < (select max(score) from posts) order by id");
    select.bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn self_join(db: &Db, topic: i64) -> Result<Vec<Post>> {
    let select = query_as("select p.id, p.topic_id, p.author_id, up.title from posts p join posts up on up.id = p.parent_id where p.topic_id = $1 order by p.id");
    select.bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn window(db: &Db, topic: i64) -> Result<Vec<(i64, i64)>> {
    query_as("select id, sum(score) over () from posts where topic_id = $1 order by id limit 1").bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn except(db: &Db, topic: i64) -> Result<Vec<Seat>> {
    let select = query_as("select id, slug as holder from posts where topic_id = $1 except select parent_id, 'b' from posts order by 1");
    select.bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn in_limited_view(db: &Db, topic: i64) -> Result<Vec<Post>> {
    query_as("select * from best where topic_id = $1 order by id").bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn two_ids(db: &Db, topic: i64) -> Result<Vec<Post>> {
    query_as("select * from posts p join users u on u.id = p.author_id where p.topic_id = $1 order by p.id").bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn renamed(db: &Db, topic: i64) -> Result<Vec<Renamed>> {
    query_as("select id, author_id, title from posts where topic_id = $1 order by id").bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn skipped(db: &Db, topic: i64) -> Result<Vec<Skipped>> {
    query_as("select id, title from posts where topic_id = $1 order by id").bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn filtered_in_rust(db: &Db, topic: i64) -> Result<Vec<Post>> {
    Ok(select_posts(db, topic).await?.into_iter().filter(|post| post.title != "same").collect())
}
#[cached(skip(db))]
pub async fn retained(db: &Db, topic: i64) -> Result<Vec<Post>> {
    let mut posts = select_posts(db, topic).await?;
    posts.retain(|post| post.title != "same");
    Ok(posts)
}
#[cached(skip(db))]
pub async fn filtered_option(db: &Db, slug: &str) -> Result<Option<Post>> {
    let post: Option<Post> = query_as("select * from posts where slug = $1").bind(slug).fetch_optional(db).await?;
    Ok(post.filter(|post| post.title != "same"))
}
#[cached(skip(db))]
pub async fn early_return(db: &Db, topic: i64) -> Result<Vec<Post>> {
    let posts = select_posts(db, topic).await?;
    if posts.iter().any(|post| post.title == "third") {
        return Ok(Vec::new());
    }
    Ok(posts)
}
#[cached(skip(db))]
pub async fn swallowed_error(db: &Db, topic: i64) -> Vec<Stars> {
    query_as("select id, score from posts where topic_id = $1 order by id").bind(topic).fetch_all(db).await.unwrap_or_default()
}
#[cached(skip(db))]
pub async fn error_as_none(db: &Db, slug: &str) -> Option<Stars> {
    query_as("select id, score from posts where slug = $1").bind(slug).fetch_one(db).await.ok()
}
#[cached(skip(db))]
pub async fn mapped_to_another_id(db: &Db, topic: i64) -> Result<Vec<Post>> {
    Ok(select_posts(db, topic).await?.into_iter().map(|post| Post { id: post.id + 100, ..post }).collect())
}
#[cached(skip(db))]
pub async fn in_swapped_view(db: &Db, topic: i64) -> Result<Vec<Post>> {
    query_as("select * from swapped where topic_id = $1 order by author_id").bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn decoded_by_hand(db: &Db, topic: i64) -> Result<Vec<ByHand>> {
    query_as("select id, author_id, title from posts where topic_id = $1 order by id").bind(topic).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn mapped_by_the_driver(db: &Db, topic: i64) -> Result<Vec<Post>> {
    let select = query("select id, topic_id, author_id, title from posts where topic_id = $1 order by id").bind(topic);
    select.map(|row: SqliteRow| Post { id: row.get(2), topic_id: row.get(1), author_id: row.get(0), title: row.get(3) }).fetch_all(db).await
}
#[cached(skip(db))]
pub async fn helper_twice(db: &Db, topic: i64) -> Result<Vec<Post>> {
    let own = select_posts(db, topic).await?;
    select_posts(db, if own.iter().any(|post| post.title == "new") { 23 } else { 22 }).await
}
#[cached(skip(db))]
pub async fn mapped_with_another_list(db: &Db, topic: i64) -> Result<Vec<User>> {
    let others = select_posts(db, 22).await?;
    let rows = select_posts(db, topic).await?;
    Ok(rows.into_iter().map(|post| User { id: post.id, name: format!("{others:?}") }).collect())
}
#[cached(skip(db))]
pub async fn siblings(db: &Db, id: i64) -> Result<Vec<Post>> {
    let topic: i64 = query_scalar("select topic_id from posts where id = $1").bind(id).fetch_one(db).await?;
    query_as("select * from posts where topic_id = $1 and score > 3 order by id").bind(topic).fetch_all(db).await
}
