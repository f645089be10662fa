//! SeaORM 2's dense entities, loaders and nested active models.

use garden::entities::prelude::*;
use garden::entities::{shed, tool};
use sea_orm::entity::prelude::*;
use sea_orm::{DeleteResult, IntoActiveModel as _, Set};

use super::Result;

pub mod gardener {
    use sea_orm::entity::prelude::*;

    #[sea_orm::model]
    #[derive(Clone, Debug, PartialEq, DeriveEntityModel)]
    #[sea_orm(table_name = "gardeners")]
    pub struct Model {
        #[sea_orm(primary_key)]
        pub id: i32,
        pub name: String,
        pub edited: bool,
        #[sea_orm(has_many, via = "duty")]
        pub chores: HasMany<super::chore::Entity>,
    }

    #[async_trait::async_trait]
    impl ActiveModelBehavior for ActiveModel {
        async fn before_save<C: ConnectionTrait>(mut self, _: &C, insert: bool) -> Result<Self, DbErr> {
            self.edited = sea_orm::Set(!insert);
            Ok(self)
        }
    }
}

pub mod chore {
    use sea_orm::entity::prelude::*;

    #[sea_orm::model]
    #[derive(Clone, Debug, PartialEq, DeriveEntityModel)]
    #[sea_orm(table_name = "chores", rename_all = "camelCase")]
    pub struct Model {
        #[sea_orm(primary_key)]
        pub id: i32,
        pub short_name: String,
    }

    impl ActiveModelBehavior for ActiveModel {}
}

pub mod duty {
    use sea_orm::entity::prelude::*;

    #[sea_orm::model]
    #[derive(Clone, Debug, PartialEq, DeriveEntityModel)]
    #[sea_orm(table_name = "duties")]
    pub struct Model {
        #[sea_orm(primary_key, auto_increment = false)]
        pub gardener_id: i32,
        #[sea_orm(primary_key, auto_increment = false)]
        pub chore_id: i32,
        #[sea_orm(belongs_to, from = "gardener_id", to = "id", on_delete = "Cascade")]
        pub gardener: BelongsTo<super::gardener::Entity>,
        #[sea_orm(belongs_to, from = "chore_id", to = "id")]
        pub chore: BelongsTo<super::chore::Entity>,
    }

    impl ActiveModelBehavior for ActiveModel {}
}

pub async fn rota(db: &DbConn) -> Result<Vec<gardener::ModelEx>> {
    gardener::Entity::load().with(chore::Entity).all(db).await
}

pub async fn colleagues(db: &DbConn) -> Result<Vec<duty::ModelEx>> {
    duty::Entity::load().with((gardener::Entity, chore::Entity)).all(db).await
}

pub async fn named_shed(db: &DbConn, name: &str) -> Result<Option<shed::Model>> {
    Shed::find_by_name(name).one(db).await
}

pub async fn sell_shed(db: &DbConn, name: &str) -> Result<DeleteResult> {
    Shed::delete_by_name(name).exec(db).await
}

pub async fn retire(db: &DbConn, id: i32) -> Result<DeleteResult> {
    gardener::Entity::delete_by_id(id).exec(db).await
}

/// The entity's hook sets one more column.
pub async fn anonymize(db: &DbConn, old: gardener::Model) -> Result<gardener::Model> {
    let mut gardener = old.into_active_model();
    gardener.name = Set(String::new());
    gardener.update(db).await
}

pub async fn reword(db: &DbConn, id: i32, name: &str) -> Result<chore::ModelEx> {
    chore::ActiveModel::builder().set_id(id).set_short_name(name).update(db).await
}

pub async fn tear_down(db: &DbConn, shed: shed::Model) -> Result<DeleteResult> {
    shed.cascade_delete(db).await
}

/// Unlike that of a `Model`, this `delete` also deletes the children.
pub async fn clear_out(db: &DbConn, shed: shed::ModelEx) -> Result<DeleteResult> {
    shed.delete(db).await
}

pub async fn build_shed(db: &DbConn, tool: tool::ActiveModel) -> Result<shed::ActiveModelEx> {
    shed::ActiveModel::builder().set_name("Blue").add_tool(tool).save(db).await
}

pub async fn equip(db: &DbConn, tool: tool::ActiveModel) -> Result<shed::ActiveModelEx> {
    let mut shed = Shed::load().one(db).await?.ok_or(DbErr::RecordNotUpdated)?.into_active_model();
    shed.tools.push(tool);
    shed.save(db).await
}
