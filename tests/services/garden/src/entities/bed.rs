//! A compact entity with a renamed column and a many-to-many relation.

use sea_orm::entity::prelude::*;

#[derive(Clone, Debug, PartialEq, DeriveEntityModel)]
#[sea_orm(table_name = "beds")]
pub struct Model {
    #[sea_orm(primary_key)]
    pub id: i32,
    pub name: String,
    #[sea_orm(column_name = "m2")]
    pub area: i32,
    pub waterings: i32,
}

#[derive(Debug, EnumIter, DeriveRelation)]
pub enum Relation {
    #[sea_orm(has_many = "super::sowing::Entity")]
    Sowing,
}

impl Related<super::plant::Entity> for Entity {
    fn to() -> RelationDef {
        super::sowing::Relation::Plant.def()
    }

    fn via() -> Option<RelationDef> {
        Some(super::sowing::Relation::Bed.def().rev())
    }
}

impl ActiveModelBehavior for ActiveModel {}
