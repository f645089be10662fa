//! Sheds and their tools, with the API of SeaORM 2.

use hydracache::{cached, invalidates};
use sea_orm::entity::prelude::*;
use sea_orm::{DeleteResult, EntityLoaderTrait as _, UpdateResult};

use crate::entities::prelude::*;
use crate::entities::{shed, tool};

#[cached(skip(db), tags = ["shed:{id}"])]
pub async fn one_shed(db: &DbConn, id: i32) -> Result<Option<shed::ModelEx>, DbErr> {
    Shed::load().filter_by_id(id).one(db).await
}

#[cached(skip(db), tags = ["tool:{id}"])]
pub async fn one_tool(db: &DbConn, id: i32) -> Result<Option<tool::Model>, DbErr> {
    Tool::find_by_id(id).one(db).await
}

#[invalidates(tags = ["tool:{id}"])]
pub async fn rename_tool(db: &DbConn, id: i32, name: &str) -> Result<UpdateResult, DbErr> {
    let rename = Tool::update_many().col_expr(tool::COLUMN.name, Expr::value(name));
    rename.filter(tool::COLUMN.id.eq(id)).exec(db).await
}

/// Fails unless the shed is empty.
#[invalidates(tags = ["shed:{id}"])]
pub async fn demolish(db: &DbConn, id: i32) -> Result<DeleteResult, DbErr> {
    Shed::delete_by_id(id).exec(db).await
}
