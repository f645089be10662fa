//! Compares what `hydracache-check` finds in each function with what the real ORM does on SQLite.

#![cfg(test)]

mod comparison;
mod recording;
mod with_diesel;
mod with_sea_orm;
