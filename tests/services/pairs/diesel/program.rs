//! The types and the reads with Diesel. `writes.rs` continues this file.

use diesel::dsl::{count_star, exists, not};
use diesel::prelude::*;
use diesel::{QueryResult as Result, SqliteConnection as Db, insert_into, replace_into, update};
use hydracache::prelude::*;
use uuid::Uuid;

diesel::table! { users (id) { id -> BigInt, name -> Text, email -> Text, active -> Bool } }
diesel::table! { bans (user_id) { user_id -> BigInt, reason -> Text } }
diesel::table! { topics (id) { id -> BigInt, title -> Text } }
diesel::table! {
    posts (id) { id -> BigInt, topic_id -> BigInt, author_id -> BigInt, parent_id -> Nullable<BigInt>, slug -> Text, title -> Text, score -> BigInt }
}
diesel::table! { best (id) { id -> BigInt, topic_id -> BigInt, title -> Text } }
diesel::table! { seats (id) { id -> BigInt, room -> BigInt, holder -> Text } }
diesel::table! { notes (id) { id -> BigInt, code -> Text, body -> Text } }
diesel::table! { tokens (id) { id -> Text, uses -> BigInt } }
diesel::table! { nicks (name) { name -> Text, uses -> BigInt } }
diesel::joinable!(posts -> users (author_id));
diesel::allow_tables_to_appear_in_same_query!(users, bans, posts);

#[derive(Clone, Debug, Queryable, Selectable, Identifiable, Insertable, AsChangeset, Associations)]
#[diesel(table_name = posts, belongs_to(User, foreign_key = author_id))]
pub struct Post { pub id: i64, pub topic_id: i64, pub author_id: i64, pub parent_id: Option<i64>, pub slug: String, pub title: String, pub score: i64 }
#[derive(Clone, Debug, Queryable, Selectable, Identifiable)]
#[diesel(table_name = users)]
pub struct User { pub id: i64, pub name: String }
#[derive(Clone, Debug, Queryable, Identifiable)]
#[diesel(table_name = seats)]
pub struct Seat { pub id: i64, pub room: i64, pub holder: String }
/// `Queryable` fills the fields by position, whatever their names.
#[derive(Clone, Debug, Queryable)]
pub struct Line { pub id: i64, pub number: i64, pub text: String }
#[derive(Clone, Debug, Queryable)]
pub struct Stars { pub id: i64, #[diesel(deserialize_as = i64)] pub score: u8 }
#[derive(Insertable)]
#[diesel(table_name = posts)]
pub struct NewPost { pub topic_id: Option<i64>, pub author_id: i64, pub slug: String, pub title: String, pub score: i64 }
#[derive(AsChangeset)]
#[diesel(table_name = posts)]
pub struct Changes { pub topic_id: Option<i64>, pub title: Option<String> }
#[derive(Insertable)]
#[diesel(table_name = notes)]
pub struct NewNote { #[diesel(serialize_as = String)] pub code: Code, pub body: String }

/// The database gets it in lower case.
#[derive(Clone, Debug, KeySegment)]
pub struct Code(pub String);
impl From<Code> for String {
    fn from(code: Code) -> Self { code.0.to_lowercase() }
}
#[derive(Clone, Copy, Debug)]
pub struct PostId(pub i64);

// Reads by a key.

#[cached(skip(db))]
pub fn post(db: &mut Db, id: i64) -> Result<Option<Post>> { posts::table.find(id).first(db).optional() }
#[cached(skip(db))]
pub fn by_cast(db: &mut Db, id: u64) -> Result<String> { posts::table.filter(posts::id.eq(id as i64)).select(posts::title).first(db) }
#[cached(skip(db))]
pub fn by_arithmetic(db: &mut Db, id: i64) -> Result<Option<Post>> { posts::table.find(id + 1).first(db).optional() }
#[cached(skip(db))]
pub fn by_slug(db: &mut Db, name: &str) -> Result<Option<Post>> {
    use self::posts::dsl::*;
    posts.filter(slug.eq(name)).first(db).optional()
}
#[cached(skip(db))]
pub fn by_lowercase(db: &mut Db, slug: &str) -> Result<Option<Post>> { posts::table.filter(posts::slug.eq(slug.to_lowercase())).first(db).optional() }
#[cached(skip(db))]
pub fn token(db: &mut Db, id: Uuid) -> Result<Option<i64>> { tokens::table.find(id.to_string()).select(tokens::uses).first(db).optional() }
#[cached(skip(db))]
pub fn nick(db: &mut Db, name: &str) -> Result<Option<i64>> { nicks::table.find(name).select(nicks::uses).first(db).optional() }
#[cached(skip(db))]
pub fn note(db: &mut Db, code: &str) -> Result<Option<String>> { notes::table.filter(notes::code.eq(code)).select(notes::body).first(db).optional() }
#[cached(skip(db))]
pub fn seat(db: &mut Db, id: i64) -> Result<Option<Seat>> { seats::table.find(id).first(db).optional() }

// Reads that may get the tags of their rows.

#[cached(skip(db))]
pub fn list(db: &mut Db, topic: i64) -> Result<Vec<Post>> { posts::table.filter(posts::topic_id.eq(topic)).order(posts::score).load(db) }
#[cached(skip(db))]
pub fn filtered(db: &mut Db, topic: i64) -> Result<Vec<Post>> {
    posts::table.filter(posts::topic_id.eq(topic).and(posts::score.gt(2))).order(posts::id).load(db)
}
#[cached(skip(db))]
pub fn page(db: &mut Db, topic: i64, page: i64) -> Result<Vec<Post>> {
    posts::table.filter(posts::topic_id.eq(topic)).order(posts::score.desc()).limit(2).offset(page * 2).load(db)
}
#[cached(skip(db))]
pub fn page_in_a_branch(db: &mut Db, topic: i64, is_short: bool) -> Result<Vec<Post>> {
    let mut query = posts::table.filter(posts::topic_id.eq(topic)).into_boxed();
    if is_short {
        query = query.order(posts::score.desc()).limit(1).offset(1);
    }
    query.load(db)
}
#[cached(skip(db))]
pub fn first(db: &mut Db, topic: i64) -> Result<Option<Post>> {
    posts::table.filter(posts::topic_id.eq(topic)).order(posts::score.desc()).first(db).optional()
}
#[cached(skip(db))]
pub fn through_helper(db: &mut Db, author: i64) -> Result<Vec<Post>> { select_posts(db, author) }
fn select_posts(db: &mut Db, user: i64) -> Result<Vec<Post>> {
    posts::table.filter(posts::author_id.eq(user)).select(Post::as_select()).order(posts::id).load(db)
}
#[cached(skip(db))]
pub fn belonging(db: &mut Db, id: i64) -> Result<Vec<Post>> {
    let user = users::table.find(id).select(User::as_select()).first(db)?;
    Post::belonging_to(&user).order(posts::id).load(db)
}
#[cached(skip(db))]
pub fn joined(db: &mut Db, topic: i64) -> Result<Vec<(Post, User)>> {
    let rows = posts::table.inner_join(users::table).filter(posts::topic_id.eq(topic)).filter(users::active.eq(true));
    rows.select((Post::as_select(), User::as_select())).order(posts::id).load(db)
}
#[cached(skip(db))]
pub fn by_position(db: &mut Db, topic: i64) -> Result<Vec<Line>> {
    posts::table.filter(posts::topic_id.eq(topic)).select((posts::author_id, posts::id, posts::title)).order(posts::id).load(db)
}
#[cached(skip(db))]
pub fn room(db: &mut Db, room: i64) -> Result<Vec<Seat>> { seats::table.filter(seats::room.eq(room)).order(seats::id).load(db) }
/// One row has a negative score, so this fails for its topic.
#[cached(skip(db))]
pub fn stars(db: &mut Db, topic: i64) -> Result<Vec<Stars>> {
    posts::table.filter(posts::topic_id.eq(topic)).select((posts::id, posts::score)).order(posts::id).load(db)
}
#[cached(skip(db))]
pub fn caller_of_stars(db: &mut Db, topic: i64) -> Option<Vec<Stars>> { stars(db, topic).ok() }

// Reads whose argument does not select all their rows.

#[cached(skip(db))]
pub fn any_of(db: &mut Db, topic: i64) -> Result<Vec<Post>> { posts::table.filter(posts::topic_id.eq_any([topic, 23])).order(posts::id).load(db) }
#[cached(skip(db))]
pub fn or_filter(db: &mut Db, topic: i64) -> Result<Vec<Post>> {
    posts::table.filter(posts::topic_id.eq(topic)).or_filter(posts::score.gt(6)).order(posts::id).load(db)
}
#[cached(skip(db))]
pub fn either(db: &mut Db, topic: i64) -> Result<Vec<Post>> {
    posts::table.filter(posts::topic_id.eq(topic).or(posts::score.gt(6))).order(posts::id).load(db)
}
#[cached(skip(db))]
pub fn negated(db: &mut Db, topic: i64) -> Result<Vec<Post>> { posts::table.filter(not(posts::topic_id.eq(topic))).order(posts::id).load(db) }
#[cached(skip(db))]
pub fn filter_in_a_branch(db: &mut Db, topic: i64) -> Result<Vec<Post>> {
    let mut query = posts::table.order(posts::id).into_boxed();
    if topic != 21 {
        query = query.filter(posts::topic_id.eq(topic));
    }
    query.load(db)
}
#[cached(skip(db))]
pub fn widened_in_a_helper(db: &mut Db, topic: i64) -> Result<Vec<Post>> {
    widen(posts::table.filter(posts::topic_id.eq(topic)).into_boxed()).order(posts::id).load(db)
}
fn widen(query: posts::BoxedQuery<'_, diesel::sqlite::Sqlite>) -> posts::BoxedQuery<'_, diesel::sqlite::Sqlite> { query.or_filter(posts::score.gt(6)) }
#[cached(skip(db))]
pub fn two_queries(db: &mut Db, topic: i64) -> Result<(Vec<Post>, i64)> {
    Ok((posts::table.filter(posts::topic_id.eq(topic)).order(posts::id).load(db)?, posts::table.count().get_result(db)?))
}

// Reads that depend on rows which they do not hold.

#[cached(skip(db))]
pub fn count(db: &mut Db, topic: i64) -> Result<i64> { posts::table.filter(posts::topic_id.eq(topic)).count().get_result(db) }
#[cached(skip(db))]
pub fn whole_table(db: &mut Db) -> Result<Vec<Post>> { posts::table.order(posts::id).load(db) }
#[cached(skip(db))]
pub fn grouped(db: &mut Db, topic: i64) -> Result<Vec<(i64, i64)>> {
    posts::table.filter(posts::topic_id.eq(topic)).group_by(posts::author_id).select((posts::author_id, count_star())).load(db)
}
#[cached(skip(db))]
pub fn distinct(db: &mut Db, topic: i64) -> Result<Vec<(i64, String)>> {
    posts::table.inner_join(users::table).filter(posts::topic_id.eq(topic)).select((users::id, posts::title)).distinct().load(db)
}
#[cached(skip(db))]
pub fn anti_join(db: &mut Db, topic: i64) -> Result<Vec<Post>> {
    let rows = posts::table.left_join(bans::table.on(bans::user_id.eq(posts::author_id)));
    rows.filter(posts::topic_id.eq(topic)).filter(bans::user_id.is_null()).select(Post::as_select()).order(posts::id).load(db)
}
#[cached(skip(db))]
pub fn subquery(db: &mut Db, topic: i64) -> Result<Vec<Post>> {
    let is_banned = exists(bans::table.filter(bans::user_id.eq(posts::author_id)));
    posts::table.filter(posts::topic_id.eq(topic)).filter(not(is_banned)).order(posts::id).load(db)
}
#[cached(skip(db))]
pub fn self_join(db: &mut Db, topic: i64) -> Result<Vec<(i64, String)>> {
    let up = diesel::alias!(posts as up);
    let rows = posts::table.inner_join(up.on(up.field(posts::id).nullable().eq(posts::parent_id)));
    rows.filter(posts::topic_id.eq(topic)).select((posts::id, up.field(posts::title))).order(posts::id).load(db)
}
#[cached(skip(db))]
pub fn in_limited_view(db: &mut Db, topic: i64) -> Result<Vec<Line>> { best::table.filter(best::topic_id.eq(topic)).order(best::id).load(db) }
#[cached(skip(db))]
pub fn filtered_in_rust(db: &mut Db, author: i64) -> Result<Vec<Post>> {
    Ok(select_posts(db, author)?.into_iter().filter(|post| post.title != "same").collect())
}
#[cached(skip(db))]
pub fn swallowed_error(db: &mut Db, topic: i64) -> Vec<Stars> {
    posts::table.filter(posts::topic_id.eq(topic)).select((posts::id, posts::score)).load(db).unwrap_or_default()
}
#[cached(skip(db))]
pub fn selected_twice(db: &mut Db, topic: i64) -> Result<Vec<Line>> {
    let query = posts::table.filter(posts::topic_id.eq(topic)).select((posts::id, posts::author_id, posts::title));
    query.select((posts::author_id, posts::id, posts::title)).load(db)
}
#[cached(skip(db))]
pub fn second_order(db: &mut Db, topic: i64) -> Result<Vec<Post>> {
    posts::table.filter(posts::topic_id.eq(topic)).order(posts::topic_id).then_order_by(posts::score).limit(1).load(db)
}
#[cached(skip(db))]
pub fn filter_in_sql(db: &mut Db, topic: i64) -> Result<Vec<Post>> {
    posts::table.filter(posts::topic_id.eq(topic)).filter(diesel::dsl::sql::<diesel::sql_types::Bool>("score > 2")).load(db)
}
#[cached(skip(db))]
pub fn helper_twice(db: &mut Db, author: i64) -> Result<Vec<Post>> {
    let own = select_posts(db, author)?;
    select_posts(db, if own.iter().any(|post| post.title == "new") { 14 } else { 13 })
}
