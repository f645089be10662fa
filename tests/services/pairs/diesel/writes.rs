// Writes by a key.

pub fn retitle(db: &mut Db, id: i64, title: &str) -> Result<usize> { update(posts::table.find(id)).set(posts::title.eq(title)).execute(db) }
pub fn retitle_by_narrow_cast(db: &mut Db, id: i64) -> Result<usize> { update(posts::table.find(id as u8 as i64)).set(posts::title.eq("new")).execute(db) }
pub fn retitle_by_field(db: &mut Db, id: PostId) -> Result<usize> { update(posts::table).filter(posts::id.eq(id.0)).set(posts::title.eq("new")).execute(db) }
pub fn retitle_by_slug(db: &mut Db, slug: &str) -> Result<usize> { update(posts::table.filter(posts::slug.eq(slug))).set(posts::title.eq("new")).execute(db) }
pub fn retitle_any_of(db: &mut Db, id: i64) -> Result<usize> { update(posts::table.filter(posts::id.eq_any([id, 2]))).set(posts::title.eq("new")).execute(db) }
pub fn retitle_model(db: &mut Db, post: &Post) -> Result<usize> { update(post).set(posts::title.eq("new")).execute(db) }
pub fn rescore(db: &mut Db, id: i64, score: i64) -> Result<usize> { update(posts::table.find(id)).set(posts::score.eq(score)).execute(db) }
pub fn move_post(db: &mut Db, id: i64, topic: i64) -> Result<usize> { update(posts::table.find(id)).set(posts::topic_id.eq(topic)).execute(db) }
pub fn move_model(db: &mut Db, post: &Post) -> Result<usize> { update(post).set(posts::topic_id.eq(23)).execute(db) }
pub fn move_all(db: &mut Db, from: i64, to: i64) -> Result<usize> {
    update(posts::table.filter(posts::topic_id.eq(from))).set(posts::topic_id.eq(to)).execute(db)
}
pub fn change(db: &mut Db, id: i64, changes: &Changes) -> Result<usize> { update(posts::table.find(id)).set(changes).execute(db) }
/// The model's topic may differ from the row's.
pub fn save(db: &mut Db, post: &Post) -> Result<usize> { update(post).set(post).execute(db) }
pub fn save_changes(db: &mut Db, post: &Post) -> Result<Post> { post.save_changes(db) }
/// A changeset has no key, so this changes each row.
pub fn change_all(db: &mut Db, changes: &Changes) -> Result<usize> { update(posts::table).set(changes).execute(db) }
pub fn load_and_save(db: &mut Db, id: i64, topic: i64) -> Result<usize> {
    let mut post: Post = posts::table.find(id).first(db)?;
    post.topic_id = topic;
    update(&post).set(&post).execute(db)
}
pub fn save_after_helper(db: &mut Db, id: i64, topic: i64) -> Result<usize> {
    let mut post = require_post(db, id)?;
    post.topic_id = topic;
    update(&post).set(&post).execute(db)
}
fn require_post(db: &mut Db, id: i64) -> Result<Post> { posts::table.find(id).first(db) }
pub fn load_and_save_another(db: &mut Db, id: i64) -> Result<usize> {
    let mut post: Post = posts::table.find(id).first(db)?;
    post.id = 2;
    update(&post).set(posts::title.eq("new")).execute(db)
}
pub fn delete(db: &mut Db, id: i64) -> Result<usize> { diesel::delete(posts::table.find(id)).execute(db) }
pub fn delete_model(db: &mut Db, post: &Post) -> Result<usize> { diesel::delete(post).execute(db) }
pub fn delete_or_filter(db: &mut Db, id: i64) -> Result<usize> {
    diesel::delete(posts::table).filter(posts::id.eq(id)).or_filter(posts::parent_id.eq(id)).execute(db)
}
pub fn insert(db: &mut Db, post: &Post) -> Result<usize> { insert_into(posts::table).values(post).execute(db) }
pub fn insert_with_default(db: &mut Db, post: &NewPost) -> Result<usize> { insert_into(posts::table).values(post).execute(db) }
pub fn insert_two(db: &mut Db, room: i64) -> Result<usize> {
    let rows = vec![(seats::room.eq(room), seats::holder.eq("new")), (seats::room.eq(22), seats::holder.eq("new"))];
    insert_into(seats::table).values(rows).execute(db)
}
pub fn upsert_by_slug(db: &mut Db, post: &Post) -> Result<usize> {
    insert_into(posts::table).values(post).on_conflict(posts::slug).do_update().set(posts::title.eq("new")).execute(db)
}
pub fn upsert_by_id(db: &mut Db, post: &Post) -> Result<usize> {
    insert_into(posts::table).values(post).on_conflict(posts::id).do_update().set(post).execute(db)
}
pub fn replace(db: &mut Db, post: &Post) -> Result<usize> { replace_into(posts::table).values(post).execute(db) }
pub fn rename_user(db: &mut Db, id: i64) -> Result<usize> { update(users::table.find(id)).set(users::name.eq("new")).execute(db) }
pub fn set_active(db: &mut Db, id: i64, active: bool) -> Result<usize> { update(users::table.find(id)).set(users::active.eq(active)).execute(db) }
pub fn delete_user(db: &mut Db, id: i64) -> Result<usize> { diesel::delete(users::table.find(id)).execute(db) }
pub fn delete_topic(db: &mut Db, id: i64) -> Result<usize> { diesel::delete(topics::table.find(id)).execute(db) }
pub fn unban(db: &mut Db, user: i64) -> Result<usize> { diesel::delete(bans::table.find(user)).execute(db) }
pub fn renumber_seat(db: &mut Db, id: i64, new: i64) -> Result<usize> { update(seats::table.find(id)).set(seats::id.eq(new)).execute(db) }
pub fn put_token(db: &mut Db, id: Uuid) -> Result<usize> {
    let insert = insert_into(tokens::table).values((tokens::id.eq(id.to_string()), tokens::uses.eq(9)));
    insert.on_conflict(tokens::id).do_update().set(tokens::uses.eq(9)).execute(db)
}
pub fn use_nick(db: &mut Db, name: &str) -> Result<usize> { update(nicks::table.find(name)).set(nicks::uses.eq(9)).execute(db) }
pub fn add_note(db: &mut Db, note: NewNote) -> Result<usize> { insert_into(notes::table).values(note).execute(db) }

// Writes with a result.

pub fn create(db: &mut Db, post: &NewPost) -> Result<Post> { insert_into(posts::table).values(post).get_result(db) }
pub fn create_through_helper(db: &mut Db, post: &NewPost) -> Result<i64> { db.transaction(|db| insert_post(db, post)) }
fn insert_post(db: &mut Db, post: &NewPost) -> Result<i64> { insert_into(posts::table).values(post).returning(posts::id).get_result(db) }
pub fn retitle_returning(db: &mut Db, slug: &str) -> Result<Post> {
    update(posts::table.filter(posts::slug.eq(slug))).set(posts::title.eq("new")).get_result(db)
}
pub fn retitle_several(db: &mut Db, old: &str) -> Result<Post> {
    update(posts::table.filter(posts::title.eq(old))).set(posts::title.eq("new")).get_result(db)
}
pub fn retitle_and_fail(db: &mut Db, slug: &str) -> Result<Post> {
    let post: Post = update(posts::table.filter(posts::slug.eq(slug))).set(posts::title.eq("new")).get_result(db)?;
    if post.author_id == 11 {
        return Err(diesel::result::Error::NotFound);
    }
    Ok(post)
}
/// A negative score is stored, but cannot be decoded.
pub fn rescore_returning(db: &mut Db, slug: &str, score: i64) -> Result<Stars> {
    update(posts::table.filter(posts::slug.eq(slug))).set(posts::score.eq(score)).returning((posts::id, posts::score)).get_result(db)
}
pub fn move_returning(db: &mut Db, id: i64) -> Result<Post> { update(posts::table.find(id)).set(posts::topic_id.eq(23)).get_result(db) }
pub fn delete_returning(db: &mut Db, slug: &str) -> Result<Post> { diesel::delete(posts::table.filter(posts::slug.eq(slug))).get_result(db) }
