//! The types and the reads with SeaORM. `writes.rs` continues this file.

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
pub async fn is_in_pair(db: &Db, topic: i64) -> Result<Vec<post::Model>, DbErr> { post::Entity::find().filter(post::Column::TopicId.is_in([topic, 23])).all(db).await }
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
