//! The storage of a shop: repositories behind traits, SQL in constants and files, and no derived entities.
#![allow(missing_docs, reason = "each function is one query")]

mod catalog;
mod orders;
pub mod stock;

pub use catalog::{Catalog, SqlCatalog};
pub use orders::{Orders, SqlOrders};

pub type Tx<'c> = hydracache_db::DbTransaction<sqlx::Transaction<'c, sqlx::Sqlite>>;
