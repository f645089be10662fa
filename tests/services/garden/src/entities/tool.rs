//! A child in the dense format of SeaORM 2.

use sea_orm::entity::prelude::*;

#[sea_orm::model]
#[derive(Clone, Debug, PartialEq, DeriveEntityModel)]
#[sea_orm(table_name = "tools")]
pub struct Model {
    #[sea_orm(primary_key)]
    pub id: i32,
    pub shed_id: i32,
    pub name: String,
    #[sea_orm(belongs_to, from = "shed_id", to = "id")]
    pub shed: BelongsTo<super::shed::Entity>,
}

impl ActiveModelBehavior for ActiveModel {}
