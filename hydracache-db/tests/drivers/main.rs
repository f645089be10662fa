//! What is particular to each driver and database. One program, because they share most of their compiled
//! code.
#![allow(clippy::unwrap_used, reason = "a test that panics fails")]
#![allow(clippy::duplicate_mod, reason = "the suite of Diesel is compiled for each type of connection")]

mod annotated;
mod cancelled_commits;
mod collations;
mod diesel_async_mysql;
mod diesel_async_postgres;
mod diesel_postgres;
mod diesel_sqlite;
mod reference;
mod sea_orm_mysql;
mod sea_orm_postgres;
mod sea_orm_sqlite;
#[cfg(any(feature = "sea-orm-mysql", feature = "sea-orm-postgres", feature = "sea-orm-sqlite"))]
mod sea_orm_suite;
#[path = "../servers/mod.rs"]
mod servers;
