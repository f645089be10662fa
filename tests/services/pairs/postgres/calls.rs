//! The arguments for the program with PostgreSQL.

use std::env;

use sqlx::PgPool;
use sqlx::postgres::{PgConnectOptions, PgPoolOptions};

use crate::compare::Call;
use crate::program::*;

macro_rules! answer { ($call:expr) => { $call.await }; }

/// The tables have the rows `ab` and `cd`.
const SPELLINGS: [&str; 7] = ["ab", "AB", "ab ", "cd", "xy", "XY", "xy "];

pub struct Database(&'static PgPool);

impl Database {
    pub const CAN_CANCEL: bool = false;

    pub async fn open() -> Self {
        let server: PgConnectOptions = env::var("HYDRACACHE_TEST_POSTGRES").unwrap().parse().unwrap();
        let first = PgPool::connect_with(server.clone()).await.unwrap();
        for statement in ["drop database if exists hydracache_pairs", "create database hydracache_pairs"] {
            sqlx::raw_sql(statement).execute(&first).await.unwrap();
        }
        let options = PgPoolOptions::new().max_connections(1).test_before_acquire(false);
        let pool = options.connect_with(server.database("hydracache_pairs")).await.unwrap();
        sqlx::raw_sql(include_str!("schema.sql")).execute(&pool).await.unwrap();
        Self(Box::leak(Box::new(pool)))
    }

    pub async fn seed(&self) {
        let tables = ["plain", "short", "padded", "folded", "collated", "domained", "altered", "lowered", "triggered"];
        let rows = tables.map(|table| format!("delete from {table}; insert into {table} (name, uses) values ('ab', 1), ('cd', 2);"));
        sqlx::raw_sql(sqlx::AssertSqlSafe(rows.concat())).execute(self.0).await.unwrap();
    }

    pub async fn cancel(&self, _: impl Future) {
        unreachable!("the programs on SQLite cancel their writes");
    }
}

pub fn reads(&Database(db): &Database) -> Vec<Call> {
    calls! {
        for name in SPELLINGS => by_plain(db, name), by_short(db, name), by_padded(db, name), by_folded(db, name),
            by_collated(db, name), by_domained(db, name), by_altered(db, name), by_lowered(db, name), by_triggered(db, name),
            by_cast_to_citext(db, name), by_cast_to_short(db, name), by_collate(db, name), by_join(db, name);
    }
}

pub fn writes(&Database(db): &Database) -> Vec<Call> {
    calls! {
        for name in SPELLINGS => use_plain(db, name), use_short(db, name), use_padded(db, name), use_folded(db, name),
            use_collated(db, name), use_domained(db, name), use_altered(db, name), use_lowered(db, name),
            put_plain(db, name), put_short(db, name), put_padded(db, name), put_folded(db, name), put_collated(db, name),
            put_lowered(db, name), add_short(db, name), add_triggered(db, name), add_by_cast(db, name);
        for name in ["xy", "xy "] => rename_short(db, "ab", name);
    }
}
