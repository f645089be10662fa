//! An invented lending library with Diesel. Its cascades are declared in a SQL migration.

#![allow(missing_docs, reason = "only tests use this service")]

pub mod authors;
pub mod books;
pub mod loans;
pub mod members;
pub mod schema;

use diesel::connection::SimpleConnection as _;
use diesel::prelude::*;

const MIGRATIONS: &[&str] = &[include_str!("../migrations/2026-01-05-090000_catalog/up.sql")];

/// Creates an in-memory database with a few rows.
pub fn database() -> SqliteConnection {
    let mut conn = SqliteConnection::establish(":memory:").expect("SQLite needs no file");
    conn.batch_execute("pragma foreign_keys = on").expect("SQLite has foreign keys");
    for migration in MIGRATIONS {
        conn.batch_execute(migration).expect("the migrations are valid");
    }
    conn
}
