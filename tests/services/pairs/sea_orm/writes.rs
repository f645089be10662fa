// Writes by a key.

async fn load(db: &impl ConnectionTrait, id: i64) -> Result<post::Model, DbErr> { post::Entity::find_by_id(id).one(db).await?.ok_or(DbErr::RecordNotUpdated) }
pub async fn retitle(db: &Db, id: i64, title: &str) -> Result<(), DbErr> {
    let mut post = post::Entity::find_by_id(id).one(db).await?.ok_or(DbErr::RecordNotUpdated)?.into_active_model();
    post.title = Set(title.to_owned());
    post.update(db).await.map(drop)
}
pub async fn retitle_through_helper(db: &Db, id: i64) -> Result<(), DbErr> {
    let mut post = load(db, id).await?.into_active_model();
    post.title = Set("new".to_owned());
    post.update(db).await.map(drop)
}
pub async fn retitle_or_first(db: &Db, id: i64) -> Result<(), DbErr> {
    let mut post = load_or_first(db, id).await?.into_active_model();
    post.title = Set("new".to_owned());
    post.update(db).await.map(drop)
}
async fn load_or_first(db: &Db, id: i64) -> Result<post::Model, DbErr> {
    if id > 4 {
        return load(db, 1).await;
    }
    load(db, id).await
}
pub async fn retitle_second_argument(db: &Db, other: i64, id: i64) -> Result<(), DbErr> {
    let mut post = load_second(db, id, other).await?.into_active_model();
    post.title = Set("new".to_owned());
    post.update(db).await.map(drop)
}
async fn load_second(db: &Db, _other: i64, id: i64) -> Result<post::Model, DbErr> { load(db, id).await }
pub async fn move_by_a_builder(db: &Db, id: i64, topic: i64) -> Result<(), DbErr> { moved(db, id, topic).await?.update(db).await.map(drop) }
async fn moved(db: &Db, id: i64, topic: i64) -> Result<post::ActiveModel, DbErr> {
    let mut post = load(db, id).await?.into_active_model();
    post.topic_id = Set(topic);
    Ok(post)
}
pub async fn retitle_by_narrow_cast(db: &Db, id: i64) -> Result<(), DbErr> {
    post::ActiveModel { id: Unchanged(id as u8 as i64), title: Set("new".to_owned()), ..Default::default() }.update(db).await.map(drop)
}
pub async fn retitle_by_field(db: &Db, id: PostId) -> Result<(), DbErr> {
    post::Entity::update_many().col_expr(post::Column::Title, Expr::value("new")).filter(post::Column::Id.eq(id.0)).exec(db).await.map(drop)
}
pub async fn retitle_is_in(db: &Db, ids: Vec<i64>) -> Result<(), DbErr> {
    post::Entity::update_many().col_expr(post::Column::Title, Expr::value("new")).filter(post::Column::Id.is_in(ids)).exec(db).await.map(drop)
}
pub async fn retitle_another(db: &Db, id: i64) -> Result<(), DbErr> {
    let mut post = post::Entity::find_by_id(id).one(db).await?.ok_or(DbErr::RecordNotUpdated)?.into_active_model();
    post.id = Set(2);
    post.title = Set("new".to_owned());
    post.update(db).await.map(drop)
}
pub async fn retitle_parent(db: &Db, id: i64) -> Result<(), DbErr> {
    let post = post::Entity::find_by_id(id).one(db).await?.ok_or(DbErr::RecordNotUpdated)?;
    let mut post = load(db, post.parent_id.unwrap_or(2)).await?.into_active_model();
    post.title = Set("new".to_owned());
    post.update(db).await.map(drop)
}
pub async fn rescore(db: &Db, id: i64, score: i64) -> Result<(), DbErr> {
    post::ActiveModel { id: Set(id), score: Set(score), ..Default::default() }.update(db).await.map(drop)
}
pub async fn move_post(db: &Db, id: i64, topic: i64) -> Result<(), DbErr> {
    let mut post: post::ActiveModel = post::Entity::find_by_id(id).one(db).await?.ok_or(DbErr::RecordNotUpdated)?.into();
    post.topic_id = Set(topic);
    post.save(db).await.map(drop)
}
pub async fn move_in_a_helper(db: &Db, id: i64, topic: i64) -> Result<(), DbErr> {
    let mut post = post::Entity::find_by_id(id).one(db).await?.ok_or(DbErr::RecordNotUpdated)?.into_active_model();
    post.title = Set("new".to_owned());
    set_topic(&mut post, topic);
    post.update(db).await.map(drop)
}
fn set_topic(post: &mut post::ActiveModel, topic: i64) { post.topic_id = Set(topic); }
pub async fn move_by_column(db: &Db, id: i64, topic: i64) -> Result<(), DbErr> {
    let mut post = post::Entity::find_by_id(id).one(db).await?.ok_or(DbErr::RecordNotUpdated)?.into_active_model();
    post.set(post::Column::TopicId, topic.into());
    post.update(db).await.map(drop)
}
pub async fn move_in_a_branch(db: &Db, id: i64, topic: i64) -> Result<(), DbErr> {
    let mut post = post::Entity::find_by_id(id).one(db).await?.ok_or(DbErr::RecordNotUpdated)?.into_active_model();
    post.topic_id = Set(topic);
    if id == 1 {
        post.topic_id = Set(23);
    }
    post.update(db).await.map(drop)
}
pub async fn move_all(db: &Db, from: i64, to: i64) -> Result<(), DbErr> {
    post::Entity::update_many().col_expr(post::Column::TopicId, Expr::value(to)).filter(post::Column::TopicId.eq(from)).exec(db).await.map(drop)
}
/// The model's topic may differ from the row's.
pub async fn save(db: &Db, post: post::Model) -> Result<(), DbErr> { post.into_active_model().reset_all().update(db).await.map(drop) }
pub async fn delete(db: &Db, id: i64) -> Result<(), DbErr> { post::Entity::delete_by_id(id).exec(db).await.map(drop) }
pub async fn delete_model(db: &Db, post: post::Model) -> Result<(), DbErr> { post.delete(db).await.map(drop) }
pub async fn delete_any(db: &Db, id: i64) -> Result<(), DbErr> {
    post::Entity::delete_many().filter(Condition::any().add(post::Column::Id.eq(id)).add(post::Column::ParentId.eq(id))).exec(db).await.map(drop)
}
pub async fn insert(db: &Db, id: i64, topic: i64, slug: &str) -> Result<(), DbErr> {
    let post = post::ActiveModel {
        id: Set(id), topic_id: Set(topic), author_id: Set(11), slug: Set(slug.to_owned()), title: Set("new".to_owned()), score: Set(7), ..Default::default()
    };
    post.insert(db).await.map(drop)
}
pub async fn insert_with_default(db: &Db, topic: Option<i64>) -> Result<(), DbErr> {
    let mut post = new_post(0);
    post.topic_id = topic.map_or(NotSet, Set);
    post.insert(db).await.map(drop)
}
fn new_post(topic: i64) -> post::ActiveModel {
    post::ActiveModel { topic_id: Set(topic), author_id: Set(11), slug: Set("z".to_owned()), title: Set("new".to_owned()), score: Set(7), ..Default::default() }
}
pub async fn insert_and_retitle(db: &Db, id: i64, topic: i64) -> Result<(), DbErr> {
    let tx = db.begin().await?;
    new_post(topic).insert(&tx).await?;
    post::ActiveModel { id: Set(id), title: Set("new".to_owned()), ..Default::default() }.update(&tx).await?;
    tx.commit().await
}
pub async fn upsert_by_slug(db: &Db, id: i64, topic: i64, slug: &str) -> Result<(), DbErr> {
    let post = post::ActiveModel {
        id: Set(id), topic_id: Set(topic), author_id: Set(11), slug: Set(slug.to_owned()), title: Set("new".to_owned()), score: Set(7), ..Default::default()
    };
    post::Entity::insert(post).on_conflict(OnConflict::column(post::Column::Slug).update_column(post::Column::Title).to_owned()).exec(db).await.map(drop)
}
pub async fn upsert_by_id(db: &Db, id: i64, topic: i64, slug: &str) -> Result<(), DbErr> {
    let post = post::ActiveModel {
        id: Set(id), topic_id: Set(topic), author_id: Set(11), slug: Set(slug.to_owned()), title: Set("new".to_owned()), score: Set(7), ..Default::default()
    };
    post::Entity::insert(post).on_conflict(OnConflict::column(post::Column::Id).update_column(post::Column::Score).to_owned()).exec(db).await.map(drop)
}
pub async fn save_new_or_old(db: &Db, id: Option<i64>, topic: i64) -> Result<(), DbErr> {
    let mut post = new_post(topic);
    if let Some(id) = id {
        post.id = Set(id);
    }
    post.save(db).await.map(drop)
}
/// The key in the model is a new value, and selects no row.
pub async fn renumber_room(db: &Db, id: i64) -> Result<(), DbErr> {
    let seat = seat::ActiveModel { id: Set(id), holder: Set("new".to_owned()), ..Default::default() };
    seat::Entity::update_many().set(seat).filter(seat::Column::Room.eq(21)).exec(db).await.map(drop)
}
pub async fn retitle_two(db: &Db, id: i64) -> Result<(), DbErr> {
    let tx = db.begin().await?;
    let mut post = post::ActiveModel { id: Set(id), title: Set("new".to_owned()), ..Default::default() };
    post.clone().update(&tx).await?;
    post.id = Set(2);
    post.update(&tx).await?;
    tx.commit().await
}
pub async fn rename_user(db: &Db, id: i64) -> Result<(), DbErr> {
    user::ActiveModel { id: Set(id), name: Set("new".to_owned()), ..Default::default() }.update(db).await.map(drop)
}
pub async fn set_active(db: &Db, id: i64, active: bool) -> Result<(), DbErr> {
    user::ActiveModel { id: Set(id), active: Set(active), ..Default::default() }.update(db).await.map(drop)
}
pub async fn delete_user(db: &Db, id: i64) -> Result<(), DbErr> { user::Entity::delete_by_id(id).exec(db).await.map(drop) }
pub async fn delete_topic(db: &Db, id: i64) -> Result<(), DbErr> { topic::Entity::delete_by_id(id).exec(db).await.map(drop) }
pub async fn unban(db: &Db, user: i64) -> Result<(), DbErr> { ban::Entity::delete_by_id(user).exec(db).await.map(drop) }
pub async fn renumber_seat(db: &Db, id: i64, new: i64) -> Result<(), DbErr> {
    seat::Entity::update_many().col_expr(seat::Column::Id, Expr::value(new)).filter(seat::Column::Id.eq(id)).exec(db).await.map(drop)
}
pub async fn use_token(db: &Db, id: Uuid) -> Result<(), DbErr> { token::ActiveModel { id: Set(id.to_string()), uses: Set(9) }.update(db).await.map(drop) }
pub async fn delete_nick(db: &Db, name: &str) -> Result<(), DbErr> { nick::Entity::delete_by_id(name).exec(db).await.map(drop) }
pub async fn add_note(db: &Db, code: &str) -> Result<(), DbErr> {
    note::ActiveModel { id: NotSet, code: Set(code.to_owned()), body: Set("new".to_owned()) }.insert(db).await.map(drop)
}

// Writes with a result.

pub async fn create(db: &Db, topic: i64) -> Result<post::Model, DbErr> { new_post(topic).insert(db).await }
pub async fn create_through_helper(db: &Db, topic: i64) -> Result<i64, DbErr> {
    let tx = db.begin().await?;
    let id = insert_post(&tx, topic).await?;
    tx.commit().await?;
    Ok(id)
}
async fn insert_post(db: &impl ConnectionTrait, topic: i64) -> Result<i64, DbErr> { Ok(post::Entity::insert(new_post(topic)).exec(db).await?.last_insert_id) }
pub async fn retitle_by_slug(db: &Db, slug: &str) -> Result<post::Model, DbErr> {
    let post = post::Entity::find().filter(post::Column::Slug.eq(slug)).one(db).await?.ok_or(DbErr::RecordNotUpdated)?;
    let mut post = post.into_active_model();
    post.title = Set("new".to_owned());
    post.update(db).await
}
pub async fn retitle_and_fail(db: &Db, post: post::ActiveModel) -> Result<post::Model, DbErr> {
    let post = post.update(db).await?;
    if post.author_id == 11 {
        return Err(DbErr::RecordNotUpdated);
    }
    Ok(post)
}
pub async fn move_returning(db: &Db, id: i64) -> Result<post::Model, DbErr> {
    post::ActiveModel { id: Set(id), topic_id: Set(23), ..Default::default() }.update(db).await
}
pub async fn move_and_return_old(db: &Db, id: i64) -> Result<post::Model, DbErr> {
    let old = post::Entity::find_by_id(id).one(db).await?.ok_or(DbErr::RecordNotUpdated)?;
    let mut post = old.clone().into_active_model();
    post.topic_id = Set(23);
    post.update(db).await?;
    Ok(old)
}
