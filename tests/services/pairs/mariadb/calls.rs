//! The arguments for the program with MariaDB.

use std::env;

use sqlx::MySqlPool;
use sqlx::mysql::{MySqlConnectOptions, MySqlPoolOptions};

use crate::compare::Call;
use crate::program::*;

macro_rules! answer { ($call:expr) => { $call.await }; }

/// The tables have the rows `ab` and `cd`.
const SPELLINGS: [&str; 7] = ["ab", "AB", "ab ", "cd", "xy", "XY", "xy "];

pub struct Database(&'static MySqlPool);

impl Database {
    pub const CAN_CANCEL: bool = false;

    pub async fn open() -> Self {
        let server: MySqlConnectOptions = env::var("HYDRACACHE_TEST_MARIADB").unwrap().parse().unwrap();
        let first = MySqlPool::connect_with(server.clone()).await.unwrap();
        for statement in ["drop database if exists hydracache_pairs", "create database hydracache_pairs"] {
            sqlx::raw_sql(statement).execute(&first).await.unwrap();
        }
        let options = MySqlPoolOptions::new().max_connections(1).test_before_acquire(false);
        let pool = options.connect_with(server.database("hydracache_pairs")).await.unwrap();
        sqlx::raw_sql(include_str!("schema.sql")).execute(&pool).await.unwrap();
        Self(Box::leak(Box::new(pool)))
    }

    pub async fn seed(&self) {
        let tables = ["plain", "short", "padded", "exact"];
        let numbered = "delete from numbered; insert into numbered values (1, 'ab', 1), (2, 'cd', 2);";
        let rows = tables.map(|table| format!("delete from {table}; insert into {table} (name, uses) values ('ab', 1), ('cd', 2);"));
        sqlx::raw_sql(sqlx::AssertSqlSafe(rows.concat() + numbered)).execute(self.0).await.unwrap();
    }

    pub async fn cancel(&self, _: impl Future) {
        unreachable!("the programs on SQLite cancel their writes");
    }
}

pub fn reads(&Database(db): &Database) -> Vec<Call> {
    calls! {
        for name in SPELLINGS => by_plain(db, name), by_short(db, name), by_padded(db, name), by_exact(db, name);
        for id in [1, 2, 3] => by_number(db, id);
    }
}

pub fn writes(&Database(db): &Database) -> Vec<Call> {
    calls! {
        for name in SPELLINGS => use_plain(db, name), use_short(db, name), use_padded(db, name), use_exact(db, name),
            put_short(db, name), put_padded(db, name), put_exact(db, name);
        for (id, name) in [(1, "xy"), (3, "xy"), (3, "AB")] => use_number(db, id), put_number(db, id, name), replace_number(db, id, name);
    }
}
