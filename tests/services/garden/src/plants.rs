//! Plants and their labels.

use hydracache::{cached, invalidates};
use sea_orm::entity::prelude::*;
use sea_orm::{DeleteResult, QuerySelect as _, Set};

use crate::entities::prelude::*;
use crate::entities::{label, plant};

#[cached(skip(db))]
pub async fn catalog(db: &DbConn) -> Result<Vec<plant::Model>, DbErr> {
    Plant::find().all(db).await
}

#[cached(skip(db), tags = ["label:{id}"])]
pub async fn label_text(db: &DbConn, id: i32) -> Result<Option<String>, DbErr> {
    Label::find_by_id(id).select_only().column(label::Column::Text).into_tuple().one(db).await
}

#[invalidates(tags = ["plant:{result.id}"], new_row)]
pub async fn buy(db: &DbConn, name: String) -> Result<plant::Model, DbErr> {
    plant::ActiveModel { name: Set(name), ..Default::default() }.insert(db).await
}

#[invalidates(tags = ["plant:{id}"])]
pub async fn weed(db: &DbConn, id: i32) -> Result<DeleteResult, DbErr> {
    Plant::delete_many().filter(plant::Column::Id.eq(id)).exec(db).await
}
