//! A compact entity that is also an entity of the cache.

use hydracache::HydraCacheEntity;
use sea_orm::entity::prelude::*;

#[derive(Clone, Debug, PartialEq, DeriveEntityModel, HydraCacheEntity)]
#[sea_orm(table_name = "plants")]
#[hydracache(entity = "plant", collection = "plants")]
pub struct Model {
    #[sea_orm(primary_key)]
    #[hydracache(id)]
    pub id: i32,
    pub name: String,
}

#[derive(Debug, EnumIter, DeriveRelation)]
pub enum Relation {}

impl ActiveModelBehavior for ActiveModel {}
