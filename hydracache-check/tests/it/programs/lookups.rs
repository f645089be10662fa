//! Lookups by key in a table whose rows never change. Each test adds its own writes.

#![allow(clippy::needless_question_mark, clippy::unnecessary_wraps, reason = "the check must see that `Ok`")]

use hydracache::cached;

use super::sqlx::query;

const SCHEMA: &str =
    "create table bans (id integer primary key, reason text); create table appeals (ban int)";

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

#[cached]
fn first_of_all(id: i64) -> Result<Option<i32>, ()> {
    let rows: Vec<i32> = query("select 1 from bans where id = ?").bind(id).fetch_all()?;
    Ok(rows.first().map(|row| row + 1))
}

#[cached]
fn left_early(id: i64) -> Result<Option<i32>, ()> {
    let Some(row) = query("select 1 from bans where id = ?").bind(id).fetch() else { return Ok(None) };
    i32::checked_abs(row).ok_or(()).map(Some)
}

#[cached]
fn with_a_count(id: i64) -> Result<(Option<i32>, i32), ()> {
    let row = query("select 1 from bans where id = ?").bind(id).fetch();
    query("select count(*) from appeals").fetch_one().map(|count| (row, count))
}

#[cached]
fn error_as_value(id: i64) -> Result<Result<String, ()>, ()> {
    Ok(query("select reason from bans where id = ?").bind(id).fetch_one())
}

#[cached]
fn passed_on(id: i64) -> Result<String, ()> {
    if query("select count(*) > 9 from appeals").fetch() {
        return Err(());
    }
    Ok(query("select reason from bans where id = ?").bind(id).fetch_one()?)
}
