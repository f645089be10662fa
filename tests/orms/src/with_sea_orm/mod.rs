//! Queries with SeaORM.

pub mod composed;
pub mod dense;
pub mod reads;
pub mod writes;

type Result<T> = std::result::Result<T, sea_orm::DbErr>;
