//! The junction table of beds and plants.

use sea_orm::entity::prelude::*;

#[derive(Clone, Debug, PartialEq, DeriveEntityModel)]
#[sea_orm(table_name = "sowings")]
pub struct Model {
    #[sea_orm(primary_key, auto_increment = false)]
    pub bed_id: i32,
    #[sea_orm(primary_key, auto_increment = false)]
    pub plant_id: i32,
}

#[derive(Debug, EnumIter, DeriveRelation)]
pub enum Relation {
    #[sea_orm(
        belongs_to = "super::bed::Entity",
        from = "Column::BedId",
        to = "super::bed::Column::Id",
        on_delete = "Cascade"
    )]
    Bed,
    #[sea_orm(belongs_to = "super::plant::Entity", from = "Column::PlantId", to = "super::plant::Column::Id")]
    Plant,
}

impl Related<super::bed::Entity> for Entity {
    fn to() -> RelationDef {
        Relation::Bed.def()
    }
}

impl ActiveModelBehavior for ActiveModel {}
