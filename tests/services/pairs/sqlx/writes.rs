// Writes by a key.

pub async fn retitle(db: &Db, id: i64, title: &str) -> Result<()> {
    query("update posts set title = $2 where id = $1").bind(id).bind(title).execute(db).await.map(drop)
}
pub async fn retitle_by_cast(db: &Db, id: u64) -> Result<()> {
    query("update posts set title = 'new' where id = $1").bind(id as i64).execute(db).await.map(drop)
}
pub async fn retitle_by_narrow_cast(db: &Db, id: i64) -> Result<()> {
    query("update posts set title = 'new' where id = $1").bind(id as u8 as i64).execute(db).await.map(drop)
}
pub async fn retitle_by_field(db: &Db, id: PostId) -> Result<()> {
    query("update posts set title = 'new' where id = $1").bind(id.0).execute(db).await.map(drop)
}
pub async fn retitle_by_digits(db: &Db, id: &str) -> Result<()> {
    query("update posts set title = 'new' where id = $1").bind(id).execute(db).await.map(drop)
}
pub async fn retitle_by_slug(db: &Db, slug: String) -> Result<()> {
    query("update posts set title = 'new' where slug = $1").bind(slug.clone()).execute(db).await.map(drop)
}
pub async fn retitle_by_lowercase(db: &Db, slug: &str) -> Result<()> {
    query("update posts set title = 'new' where slug = $1").bind(slug.to_lowercase()).execute(db).await.map(drop)
}
pub async fn retitle_either(db: &Db, id: i64) -> Result<()> {
    query("update posts set title = 'new' where id = $1 or parent_id = $1").bind(id).execute(db).await.map(drop)
}
pub async fn retitle_each(db: &Db, ids: &[i64]) -> Result<()> {
    for id in ids {
        query("update posts set title = 'new' where id = $1").bind(id).execute(db).await?;
    }
    Ok(())
}
pub async fn retitle_topic(db: &Db, topic: i64) -> Result<()> {
    query("update posts set title = 'new' where topic_id = $1").bind(topic).execute(db).await.map(drop)
}
pub async fn rescore(db: &Db, id: i64, score: i64) -> Result<()> {
    query("update posts set score = $2 where id = $1").bind(id).bind(score).execute(db).await.map(drop)
}
pub async fn reslug(db: &Db, id: i64, slug: &str) -> Result<()> {
    query("update posts set slug = $2 where id = $1").bind(id).bind(slug).execute(db).await.map(drop)
}
pub async fn reslug_or_replace(db: &Db, id: i64, slug: &str) -> Result<()> {
    query("update or replace posts set slug = $2 where id = $1").bind(id).bind(slug).execute(db).await.map(drop)
}
pub async fn move_post(db: &Db, id: i64, topic: i64) -> Result<()> {
    query("update posts set topic_id = $2 where id = $1").bind(id).bind(topic).execute(db).await.map(drop)
}
pub async fn hand_over(db: &Db, id: i64, author: i64) -> Result<()> {
    query("update posts set author_id = $2 where id = $1").bind(id).bind(author).execute(db).await.map(drop)
}
pub async fn save(db: &Db, post: &Post) -> Result<()> {
    let update = query("update posts set topic_id = $2, author_id = $3, title = $4 where id = $1");
    update.bind(post.id).bind(post.topic_id).bind(post.author_id).bind(&post.title).execute(db).await.map(drop)
}
pub async fn delete(db: &Db, id: i64) -> Result<()> {
    query("delete from posts where id = $1").bind(id).execute(db).await.map(drop)
}
pub async fn insert(db: &Db, id: i64, topic: i64, slug: &str) -> Result<()> {
    let insert = query("insert into posts (id, topic_id, author_id, slug, title, score) values ($1, $2, 11, $3, 'new', 7)");
    insert.bind(id).bind(topic).bind(slug).execute(db).await.map(drop)
}
pub async fn insert_optional_id(db: &Db, id: Option<i64>) -> Result<()> {
    query("insert into posts (id, author_id, slug, title, score) values ($1, 11, 'z', 'new', 7)").bind(id).execute(db).await.map(drop)
}
pub async fn upsert_by_slug(db: &Db, id: i64, topic: i64, slug: &str) -> Result<()> {
    let upsert = query("insert into posts (id, topic_id, author_id, slug, title, score) values ($1, $2, 11, $3, 'new', 7)
        on conflict (slug) do update set title = excluded.title");
    upsert.bind(id).bind(topic).bind(slug).execute(db).await.map(drop)
}
pub async fn upsert_by_id(db: &Db, id: i64, topic: i64, slug: &str) -> Result<()> {
    let upsert = query("insert into posts (id, topic_id, author_id, slug, title, score) values ($1, $2, 11, $3, 'new', 7)
        on conflict (id) do update set score = excluded.score");
    upsert.bind(id).bind(topic).bind(slug).execute(db).await.map(drop)
}
pub async fn replace(db: &Db, id: i64, topic: i64, slug: &str) -> Result<()> {
    let insert = query("insert or replace into posts (id, topic_id, author_id, slug, title, score) values ($1, $2, 11, $3, 'new', 7)");
    insert.bind(id).bind(topic).bind(slug).execute(db).await.map(drop)
}
pub async fn rename_user(db: &Db, id: i64) -> Result<()> {
    query("update users set name = 'new' where id = $1").bind(id).execute(db).await.map(drop)
}
pub async fn set_active(db: &Db, id: i64, active: bool) -> Result<()> {
    query("update users set active = $2 where id = $1").bind(id).bind(active).execute(db).await.map(drop)
}
pub async fn delete_user(db: &Db, id: i64) -> Result<()> {
    query("delete from users where id = $1").bind(id).execute(db).await.map(drop)
}
pub async fn delete_topic(db: &Db, id: i64) -> Result<()> {
    query("delete from topics where id = $1").bind(id).execute(db).await.map(drop)
}
pub async fn ban(db: &Db, user: i64) -> Result<()> {
    query("insert into bans (user_id, reason) values ($1, 'new')").bind(user).execute(db).await.map(drop)
}
pub async fn reword_ban(db: &Db, user: i64) -> Result<()> {
    query("update bans set reason = 'new' where user_id = $1").bind(user).execute(db).await.map(drop)
}
pub async fn unban(db: &Db, user: i64) -> Result<()> {
    query("delete from bans where user_id = $1").bind(user).execute(db).await.map(drop)
}
pub async fn renumber_seat(db: &Db, id: i64, new: i64) -> Result<()> {
    query("update seats set id = $2 where id = $1").bind(id).bind(new).execute(db).await.map(drop)
}
/// The table's constraint deletes the row that had the code.
pub async fn recode_slot(db: &Db, id: i64, code: &str) -> Result<()> {
    query("update slots set code = $2 where id = $1").bind(id).bind(code).execute(db).await.map(drop)
}
pub async fn put_token(db: &Db, id: Uuid) -> Result<()> {
    query("insert into tokens (id, uses) values ($1, 9) on conflict (id) do update set uses = 9").bind(id.to_string()).execute(db).await.map(drop)
}
pub async fn use_nick(db: &Db, name: &str) -> Result<()> {
    query("update nicks set uses = 9 where name = $1").bind(name).execute(db).await.map(drop)
}
pub async fn put_label(db: &Db, name: &str) -> Result<()> {
    let upsert = query("insert into labels (name, uses) values ($1, 9) on conflict (name) do update set uses = 9");
    upsert.bind(name).execute(db).await.map(drop)
}
pub async fn put_label_without_target(db: &Db, name: &str) -> Result<()> {
    query("insert into labels (name, uses) values ($1, 9) on conflict do update set uses = 9").bind(name).execute(db).await.map(drop)
}
pub async fn edit_note(db: &Db, code: &str) -> Result<()> {
    query("update notes set body = 'new' where code = $1").bind(code).execute(db).await.map(drop)
}
pub async fn edit_note_by_wrapper(db: &Db, code: &Code) -> Result<()> {
    query("update notes set body = 'new' where code = $1").bind(code).execute(db).await.map(drop)
}

pub async fn macro_retitle(db: &Db, id: PostId) -> Result<()> {
    query!("update posts set title = 'new' where id = $1", id as PostId).execute(db).await.map(drop)
}
pub async fn macro_retitle_by_cast(db: &Db, id: i64) -> Result<()> {
    query!("update posts set title = 'new' where id = $1", id as u8).execute(db).await.map(drop)
}
pub async fn macro_edit_note(db: &Db, code: Code) -> Result<()> {
    query!("update notes set body = 'new' where code = $1", code as Code).execute(db).await.map(drop)
}

// Writes with a result.

pub async fn macro_retitle_returning(db: &Db, slug: &str) -> Result<Post> {
    query_as!(Post, r#"update posts set title = 'new' where slug = $1 returning id as "id!", topic_id, author_id, title"#, slug).fetch_one(db).await
}
pub async fn create(db: &Db, topic: i64) -> Result<Post> {
    query_as("insert into posts (topic_id, author_id, slug, title, score) values ($1, 11, 'z', 'new', 7) returning *").bind(topic).fetch_one(db).await
}
pub async fn create_through_helper(db: &Db, topic: i64) -> Result<i64> {
    let mut tx = db.begin().await?;
    let id = insert_post(&mut tx, topic).await?;
    tx.commit().await?;
    Ok(id)
}
async fn insert_post(tx: &mut sqlx::Transaction<'_, Sqlite>, topic: i64) -> Result<i64> {
    let insert = query_scalar("insert into posts (topic_id, author_id, slug, title, score) values ($1, 11, 'z', 'new', 7) returning id");
    insert.bind(topic).fetch_one(&mut **tx).await
}
pub async fn retitle_returning(db: &Db, slug: &str) -> Result<Post> {
    query_as("update posts set title = 'new' where slug = $1 returning *").bind(slug).fetch_one(db).await
}
pub async fn retitle_several(db: &Db, old: &str) -> Result<Post> {
    query_as("update posts set title = 'new' where title = $1 returning *").bind(old).fetch_one(db).await
}
pub async fn retitle_and_return_another(db: &Db, slug: &str) -> Result<Post> {
    let mut tx = db.begin().await?;
    let _: Post = query_as("update posts set title = 'new' where slug = $1 returning *").bind(slug).fetch_one(&mut *tx).await?;
    let other = query_as("select * from posts where id = 6").fetch_one(&mut *tx).await?;
    tx.commit().await?;
    Ok(other)
}
pub async fn retitle_and_change_result(db: &Db, slug: &str) -> Result<Post> {
    let mut post: Post = query_as("update posts set title = 'new' where slug = $1 returning *").bind(slug).fetch_one(db).await?;
    post.id = 0;
    post.topic_id = 0;
    Ok(post)
}
pub async fn retitle_and_fail(db: &Db, slug: &str) -> Result<Post> {
    let post: Post = query_as("update posts set title = 'new' where slug = $1 returning *").bind(slug).fetch_one(db).await?;
    if post.author_id == 11 {
        return Err(Error::RowNotFound);
    }
    Ok(post)
}
/// A negative score is stored, but cannot be decoded.
pub async fn rescore_returning(db: &Db, slug: &str, score: i64) -> Result<Stars> {
    query_as("update posts set score = $2 where slug = $1 returning id, score").bind(slug).bind(score).fetch_one(db).await
}
pub async fn rescore_or_none(db: &Db, slug: &str, score: i64) -> Option<Stars> {
    query_as("update posts set score = $2 where slug = $1 returning id, score").bind(slug).bind(score).fetch_one(db).await.ok()
}
pub async fn move_on(db: &Db, id: i64) -> Result<Post> {
    query_as("update posts set topic_id = 43 - topic_id where id = $1 returning *").bind(id).fetch_one(db).await
}
pub async fn delete_returning(db: &Db, slug: &str) -> Result<Option<Post>> {
    query_as("delete from posts where slug = $1 returning *").bind(slug).fetch_optional(db).await
}
pub async fn upsert_returning(db: &Db, topic: i64, slug: &str) -> Result<Post> {
    let upsert = query_as("insert into posts (topic_id, author_id, slug, title, score) values ($1, 11, $2, 'new', 7)
        on conflict (slug) do update set topic_id = excluded.topic_id returning *");
    upsert.bind(topic).bind(slug).fetch_one(db).await
}
pub async fn sync_user(db: &Db, email: &str) -> Result<User> {
    let upsert = query_as("insert into users (name, email, active) values ('new', $1, 1) on conflict (email) do update set name = 'new' returning id, name");
    upsert.bind(email).fetch_one(db).await
}
pub async fn rewrite_card(db: &Db, id: i64, text: &str) -> Result<Card> {
    query_as("update cards set text = $2 where id = $1 returning *").bind(id).bind(text).fetch_one(db).await
}
pub async fn delete_card(db: &Db, id: i64) -> Result<Card> {
    query_as("delete from cards where id = $1 returning *").bind(id).fetch_one(db).await
}
pub async fn move_cards(db: &Db, text: &str) -> Result<Card> {
    query_as("update cards set room = 24 where text = $1 returning *").bind(text).fetch_one(db).await
}
pub async fn retitle_twice(db: &Db, slug: &str) -> Result<Post> {
    let mut tx = db.begin().await?;
    retitle_in(&mut tx, "e").await?;
    let post = retitle_in(&mut tx, slug).await?;
    tx.commit().await?;
    Ok(post)
}
async fn retitle_in(tx: &mut sqlx::Transaction<'_, Sqlite>, slug: &str) -> Result<Post> {
    query_as("update posts set title = 'new' where slug = $1 returning *").bind(slug).fetch_one(&mut **tx).await
}
pub async fn move_and_retitle(db: &Db, slug: &str) -> Result<Post> {
    let mut tx = db.begin().await?;
    query("update posts set topic_id = 23 where slug = $1").bind(slug).execute(&mut *tx).await?;
    let post = query_as("update posts set title = 'new' where slug = $1 returning *").bind(slug).fetch_one(&mut *tx).await?;
    tx.commit().await?;
    Ok(post)
}
