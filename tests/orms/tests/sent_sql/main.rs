//! Compares what `hydracache-check` finds in each function with what the real ORM does on SQLite.
//! `triggers` compares it with what SQLite, PostgreSQL and MariaDB change by themselves.
//! `restricted_connection` is here because only this package enables the permissions of SeaORM.

#![cfg(test)]

mod comparison;
mod recording;
mod restricted_connection;
mod triggers;
mod with_diesel;
mod with_sea_orm;
