//! Accounts in PostgreSQL. Without the attributes, this is an ordinary repository of Diesel.

use diesel::prelude::*;
use hydracache::prelude::*;
use serde::{Deserialize, Serialize};

diesel::table! {
    accounts {
        id -> Integer,
        balance -> BigInt,
        version -> BigInt,
    }
}

#[derive(Debug, Clone, PartialEq, Queryable, Serialize, Deserialize)]
pub(crate) struct Account {
    pub(crate) id: i32,
    pub(crate) balance: i64,
    /// Counts the changes of the row.
    pub(crate) version: i64,
}

/// The ids of the accounts.
pub(crate) const ALL: std::ops::Range<i32> = 0..40;

/// Several processes may run it at the same time.
pub(crate) const SCHEMA: &str = "
    select pg_advisory_xact_lock(1);
    create table if not exists accounts (id int primary key, balance bigint not null check (balance >= 0), version bigint not null);
    insert into accounts select id, 100, 0 from generate_series(0, 39) id on conflict do nothing";

#[cached(name = "accounts.find", skip(conn), tags = ["account:{id}"], ttl = "10m")]
pub(crate) fn find(conn: &mut PgConnection, id: i32) -> QueryResult<Account> {
    accounts::table.find(id).first(conn)
}

/// Reads its result back, and gets the new row.
#[invalidates(tags = ["account:{id}"])]
pub(crate) fn deposit(conn: &mut PgConnection, id: i32, amount: i64) -> QueryResult<Account> {
    let change =
        (accounts::balance.eq(accounts::balance + amount), accounts::version.eq(accounts::version + 1));
    diesel::update(accounts::table.find(id)).set(change).execute(conn)?;
    find(conn, id)
}

/// Needs no attribute: both deposits invalidate at the commit, and not at all after a rollback.
pub(crate) fn transfer(
    conn: &mut PgConnection,
    from: i32,
    to: i32,
    amount: i64,
) -> QueryResult<Vec<Account>> {
    let mut changes = [(from, -amount), (to, amount)];
    // All transfers lock their rows in the same order.
    changes.sort_unstable();
    conn.transaction(|conn| changes.into_iter().map(|(id, amount)| deposit(conn, id, amount)).collect())
}
