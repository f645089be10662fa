//! Lookups by key in a table whose rows never change. Each test adds its own writes.

use hydracache::cached;

use super::sqlx::query;

const SCHEMA: &str = "create table bans (id integer primary key, reason text)";

#[cached]
fn reason(id: i64) -> Result<String, ()> {
    query("select reason from bans where id = ?").bind(id).fetch_one()
}

#[cached]
fn is_banned(id: i64) -> Result<Option<bool>, ()> {
    query("select exists(select 1 from bans where id = ?)").bind(id).fetch_one()
}

#[cached]
fn ban_count(id: i64) -> Result<i32, ()> {
    query("select count(*) from bans where id = ?").bind(id).fetch_one()
}

#[cached]
fn last_reason(id: i64) -> Result<String, ()> {
    query("select coalesce(max(reason), '') from bans where id = ?").bind(id).fetch_one()
}

#[cached]
fn at_least_one(id: i64) -> Result<i32, ()> {
    query("select max(length(reason), 1) from bans where id = ?").bind(id).fetch_one()
}

#[cached]
fn in_window(id: i64) -> Result<i32, ()> {
    query("select count(*) over () from bans where id = ?").bind(id).fetch_one()
}
