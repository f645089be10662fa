//! An invented community garden with SeaORM. It has no migrations, so only its entities declare cascades.

#![allow(missing_docs, reason = "only tests use this service")]

pub mod beds;
pub mod entities;
pub mod plants;
pub mod sheds;

use sea_orm::{ConnectionTrait as _, Database, DbBackend, DbConn, DbErr, Schema};

use crate::entities::prelude::*;

/// Creates an in-memory database with empty tables.
pub async fn connect() -> Result<DbConn, DbErr> {
    let db = Database::connect("sqlite::memory:").await?;
    let schema = Schema::new(DbBackend::Sqlite);
    db.execute(&schema.create_table_from_entity(Bed)).await?;
    db.execute(&schema.create_table_from_entity(Plant)).await?;
    db.execute(&schema.create_table_from_entity(Sowing)).await?;
    db.execute(&schema.create_table_from_entity(Label)).await?;
    db.execute(&schema.create_table_from_entity(Shed)).await?;
    db.execute(&schema.create_table_from_entity(Tool)).await?;
    Ok(db)
}
