//! Reads and writes with SeaORM.

use hydracache::prelude::*;
use sea_orm::entity::prelude::*;
use sea_orm::sea_query::{Expr, ExprTrait as _, OnConflict, Query};
use sea_orm::{Condition, DbConn as Db, FromQueryResult, IntoActiveModel, JoinType, NotSet, QueryOrder, QuerySelect, QueryTrait, Set, TransactionTrait, Unchanged};
use uuid::Uuid;

pub mod user {
    use sea_orm::entity::prelude::*;
    #[derive(Clone, Debug, PartialEq, DeriveEntityModel)]
    #[sea_orm(table_name = "users")]
    pub struct Model { #[sea_orm(primary_key)] pub id: i64, pub name: String, pub email: String, pub active: bool }
    #[derive(Debug, EnumIter, DeriveRelation)]
    pub enum Relation {}
    impl ActiveModelBehavior for ActiveModel {}
}
pub mod ban {
    use sea_orm::entity::prelude::*;
    #[derive(Clone, Debug, PartialEq, DeriveEntityModel)]
    #[sea_orm(table_name = "bans")]
    pub struct Model { #[sea_orm(primary_key, auto_increment = false)] pub user_id: i64, pub reason: String }
    #[derive(Debug, EnumIter, DeriveRelation)]
    pub enum Relation {}
    impl ActiveModelBehavior for ActiveModel {}
}
pub mod topic {
    use sea_orm::entity::prelude::*;
    #[derive(Clone, Debug, PartialEq, DeriveEntityModel)]
    #[sea_orm(table_name = "topics")]
    pub struct Model { #[sea_orm(primary_key)] pub id: i64, pub title: String }
    #[derive(Debug, EnumIter, DeriveRelation)]
    pub enum Relation {}
    impl ActiveModelBehavior for ActiveModel {}
}
pub mod post {
    use sea_orm::entity::prelude::*;
    #[derive(Clone, Debug, PartialEq, DeriveEntityModel)]
    #[sea_orm(table_name = "posts")]
    pub struct Model { #[sea_orm(primary_key)] pub id: i64, pub topic_id: i64, pub author_id: i64, pub parent_id: Option<i64>,
        #[sea_orm(unique)] pub slug: String, pub title: String, pub score: i64 }
    #[derive(Debug, EnumIter, DeriveRelation)]
    pub enum Relation {
        #[sea_orm(belongs_to = "super::user::Entity", from = "Column::AuthorId", to = "super::user::Column::Id")]
        User,
        #[sea_orm(belongs_to = "super::ban::Entity", from = "Column::AuthorId", to = "super::ban::Column::UserId")]
        Ban,
        #[sea_orm(belongs_to = "Entity", from = "Column::ParentId", to = "Column::Id")]
        Parent,
    }
    impl Related<super::user::Entity> for Entity {
        fn to() -> RelationDef { Relation::User.def() }
    }
    impl ActiveModelBehavior for ActiveModel {}
}
pub mod seat {
    use sea_orm::entity::prelude::*;
    #[derive(Clone, Debug, PartialEq, DeriveEntityModel)]
    #[sea_orm(table_name = "seats")]
    pub struct Model { #[sea_orm(primary_key)] pub id: i64, pub room: i64, pub holder: String }
    #[derive(Debug, EnumIter, DeriveRelation)]
    pub enum Relation {}
    impl ActiveModelBehavior for ActiveModel {}
}
pub mod token {
    use sea_orm::entity::prelude::*;
    #[derive(Clone, Debug, PartialEq, DeriveEntityModel)]
    #[sea_orm(table_name = "tokens")]
    pub struct Model { #[sea_orm(primary_key, auto_increment = false)] pub id: String, pub uses: i64 }
    #[derive(Debug, EnumIter, DeriveRelation)]
    pub enum Relation {}
    impl ActiveModelBehavior for ActiveModel {}
}
pub mod nick {
    use sea_orm::entity::prelude::*;
    #[derive(Clone, Debug, PartialEq, DeriveEntityModel)]
    #[sea_orm(table_name = "nicks")]
    pub struct Model { #[sea_orm(primary_key, auto_increment = false)] pub name: String, pub uses: i64 }
    #[derive(Debug, EnumIter, DeriveRelation)]
    pub enum Relation {}
    impl ActiveModelBehavior for ActiveModel {}
}
pub mod note {
    use sea_orm::entity::prelude::*;
    #[derive(Clone, Debug, PartialEq, DeriveEntityModel)]
    #[sea_orm(table_name = "notes")]
    pub struct Model { #[sea_orm(primary_key)] pub id: i64, pub code: String, pub body: String }
    #[derive(Debug, EnumIter, DeriveRelation)]
    pub enum Relation {}
    #[sea_orm::prelude::async_trait::async_trait]
    impl ActiveModelBehavior for ActiveModel {
        async fn before_save<C: ConnectionTrait>(mut self, _: &C, _: bool) -> Result<Self, DbErr> {
            self.code = sea_orm::Set(self.code.as_ref().to_lowercase());
            Ok(self)
        }
    }
}

#[derive(Clone, Debug, FromQueryResult)]
pub struct Line { pub id: i64, pub title: String }
#[derive(Clone, Debug, FromQueryResult)]
pub struct Stars { pub id: i64, pub score: u8 }
#[derive(Clone, Copy, Debug)]
pub struct PostId(pub i64);

// Reads by a key.

#[cached(skip(db))]
pub async fn by_id(db: &Db, id: i64) -> Result<Option<post::Model>, DbErr> { post::Entity::find_by_id(id).one(db).await }
#[cached(skip(db))]
pub async fn by_cast(db: &Db, id: u64) -> Result<post::Model, DbErr> {
    post::Entity::find().filter(post::Column::Id.eq(id as i64)).one(db).await?.ok_or(DbErr::RecordNotUpdated)
}
#[cached(skip(db))]
pub async fn by_arithmetic(db: &Db, id: i64) -> Result<Option<post::Model>, DbErr> { post::Entity::find_by_id(id + 1).one(db).await }
#[cached(skip(db))]
pub async fn by_slug(db: &Db, slug: &str) -> Result<Option<post::Model>, DbErr> { post::Entity::find().filter(post::Column::Slug.eq(slug)).one(db).await }
#[cached(skip(db))]
pub async fn by_lowercase(db: &Db, slug: &str) -> Result<Option<post::Model>, DbErr> {
    post::Entity::find().filter(post::Column::Slug.eq(slug.to_lowercase())).one(db).await
}
#[cached(skip(db))]
pub async fn one_token(db: &Db, id: Uuid) -> Result<Option<token::Model>, DbErr> { token::Entity::find_by_id(id.to_string()).one(db).await }
#[cached(skip(db))]
pub async fn one_nick(db: &Db, name: &str) -> Result<Option<nick::Model>, DbErr> { nick::Entity::find_by_id(name).one(db).await }
#[cached(skip(db))]
pub async fn one_note(db: &Db, code: &str) -> Result<Option<note::Model>, DbErr> { note::Entity::find().filter(note::Column::Code.eq(code)).one(db).await }
#[cached(skip(db))]
pub async fn one_seat(db: &Db, id: i64) -> Result<Option<seat::Model>, DbErr> { seat::Entity::find_by_id(id).one(db).await }

// Reads that may get the tags of their rows.

#[cached(skip(db))]
pub async fn list(db: &Db, topic: i64) -> Result<Vec<post::Model>, DbErr> {
    post::Entity::find().filter(post::Column::TopicId.eq(topic)).order_by_asc(post::Column::Score).all(db).await
}
#[cached(skip(db))]
pub async fn filtered(db: &Db, topic: i64) -> Result<Vec<post::Model>, DbErr> {
    post::Entity::find().filter(Condition::all().add(post::Column::TopicId.eq(topic)).add(post::Column::Score.gt(2))).all(db).await
}
#[cached(skip(db))]
pub async fn page(db: &Db, topic: i64, page: u64) -> Result<Vec<post::Model>, DbErr> {
    post::Entity::find().filter(post::Column::TopicId.eq(topic)).order_by_desc(post::Column::Score).limit(2).offset(page * 2).all(db).await
}
#[cached(skip(db))]
pub async fn paginated(db: &Db, topic: i64, page: u64) -> Result<Vec<post::Model>, DbErr> {
    post::Entity::find().filter(post::Column::TopicId.eq(topic)).order_by_desc(post::Column::Score).paginate(db, 2).fetch_page(page).await
}
#[cached(skip(db))]
pub async fn cursor(db: &Db, topic: i64) -> Result<Vec<post::Model>, DbErr> {
    post::Entity::find().filter(post::Column::TopicId.eq(topic)).cursor_by(post::Column::Score).last(1).all(db).await
}
#[cached(skip(db))]
pub async fn first(db: &Db, topic: i64) -> Result<Option<post::Model>, DbErr> {
    post::Entity::find().filter(post::Column::TopicId.eq(topic)).order_by_desc(post::Column::Score).one(db).await
}
#[cached(skip(db))]
pub async fn through_helper(db: &Db, author: i64) -> Result<Vec<post::Model>, DbErr> { select_posts(db, author).await }
async fn select_posts(db: &Db, user: i64) -> Result<Vec<post::Model>, DbErr> { post::Entity::find().filter(post::Column::AuthorId.eq(user)).all(db).await }
#[cached(skip(db))]
pub async fn mapped(db: &Db, author: i64) -> Result<Vec<Line>, DbErr> {
    Ok(select_posts(db, author).await?.into_iter().map(|post| Line { id: post.id, title: post.title }).collect())
}
#[cached(skip(db))]
pub async fn joined(db: &Db, topic: i64) -> Result<Vec<post::Model>, DbErr> {
    post::Entity::find().inner_join(user::Entity).filter(post::Column::TopicId.eq(topic)).filter(user::Column::Active.eq(true)).all(db).await
}
#[cached(skip(db))]
pub async fn also_related(db: &Db, topic: i64) -> Result<Vec<(post::Model, Option<user::Model>)>, DbErr> {
    post::Entity::find().filter(post::Column::TopicId.eq(topic)).find_also_related(user::Entity).all(db).await
}
#[cached(skip(db))]
pub async fn related(db: &Db, id: i64) -> Result<Option<user::Model>, DbErr> {
    let Some(post) = post::Entity::find_by_id(id).one(db).await? else { return Ok(None) };
    post.find_related(user::Entity).one(db).await
}
#[cached(skip(db))]
pub async fn another_id(db: &Db, topic: i64) -> Result<Vec<Line>, DbErr> {
    let select = post::Entity::find().filter(post::Column::TopicId.eq(topic)).select_only();
    select.column_as(post::Column::AuthorId, "id").column(post::Column::Title).into_model().all(db).await
}
#[cached(skip(db))]
pub async fn room(db: &Db, room: i64) -> Result<Vec<seat::Model>, DbErr> { seat::Entity::find().filter(seat::Column::Room.eq(room)).all(db).await }
/// One row has a negative score, so this fails for its topic.
#[cached(skip(db))]
pub async fn stars(db: &Db, topic: i64) -> Result<Vec<Stars>, DbErr> {
    post::Entity::find().filter(post::Column::TopicId.eq(topic)).into_model::<Stars>().all(db).await
}
#[cached(skip(db))]
pub async fn caller_of_stars(db: &Db, topic: i64) -> Option<Vec<Stars>> { stars(db, topic).await.ok() }

// Reads whose argument does not select all their rows.

#[cached(skip(db))]
pub async fn is_in(db: &Db, topics: Vec<i64>) -> Result<Vec<post::Model>, DbErr> { post::Entity::find().filter(post::Column::TopicId.is_in(topics)).all(db).await }
#[cached(skip(db))]
pub async fn any(db: &Db, topic: i64) -> Result<Vec<post::Model>, DbErr> {
    post::Entity::find().filter(Condition::any().add(post::Column::TopicId.eq(topic)).add(post::Column::Score.gt(6))).all(db).await
}
#[cached(skip(db))]
pub async fn either(db: &Db, topic: i64) -> Result<Vec<post::Model>, DbErr> {
    post::Entity::find().filter(post::Column::TopicId.eq(topic).or(post::Column::Score.gt(6))).all(db).await
}
#[cached(skip(db))]
pub async fn negated(db: &Db, topic: i64) -> Result<Vec<post::Model>, DbErr> {
    post::Entity::find().filter(Condition::all().not().add(post::Column::TopicId.eq(topic))).all(db).await
}
#[cached(skip(db))]
pub async fn filter_in_a_branch(db: &Db, topic: i64) -> Result<Vec<post::Model>, DbErr> {
    let mut select = post::Entity::find();
    if topic != 21 {
        select = select.filter(post::Column::TopicId.eq(topic));
    }
    select.all(db).await
}
#[cached(skip(db))]
pub async fn applied_if(db: &Db, topic: i64, only: Option<()>) -> Result<Vec<post::Model>, DbErr> {
    post::Entity::find().apply_if(only, |select, ()| select.filter(post::Column::TopicId.eq(topic))).all(db).await
}

// Reads that depend on rows which they do not hold.

#[cached(skip(db))]
pub async fn count(db: &Db, topic: i64) -> Result<u64, DbErr> { post::Entity::find().filter(post::Column::TopicId.eq(topic)).count(db).await }
#[cached(skip(db))]
pub async fn whole_table(db: &Db) -> Result<Vec<post::Model>, DbErr> { post::Entity::find().all(db).await }
#[cached(skip(db))]
pub async fn grouped(db: &Db, topic: i64) -> Result<Vec<post::Model>, DbErr> {
    let select = post::Entity::find().filter(post::Column::TopicId.eq(topic));
    select.group_by(post::Column::Title).all(db).await
}
#[cached(skip(db))]
pub async fn anti_join(db: &Db, topic: i64) -> Result<Vec<post::Model>, DbErr> {
    let select = post::Entity::find().join(JoinType::LeftJoin, post::Relation::Ban.def());
    select.filter(post::Column::TopicId.eq(topic)).filter(ban::Column::UserId.is_null()).all(db).await
}
#[cached(skip(db))]
pub async fn subquery(db: &Db, topic: i64) -> Result<Vec<post::Model>, DbErr> {
    let banned = Query::select().column(ban::Column::UserId).from(ban::Entity).to_owned();
    post::Entity::find().filter(post::Column::TopicId.eq(topic)).filter(post::Column::AuthorId.not_in_subquery(banned)).all(db).await
}
#[cached(skip(db))]
pub async fn self_join(db: &Db, topic: i64) -> Result<Vec<post::Model>, DbErr> {
    post::Entity::find().join_as(JoinType::InnerJoin, post::Relation::Parent.def(), "up").filter(post::Column::TopicId.eq(topic)).all(db).await
}
#[cached(skip(db))]
pub async fn filtered_in_rust(db: &Db, author: i64) -> Result<Vec<post::Model>, DbErr> {
    Ok(select_posts(db, author).await?.into_iter().filter(|post| post.title != "same").collect())
}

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
