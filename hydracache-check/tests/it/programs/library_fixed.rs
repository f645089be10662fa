//! `library.rs` is a program before the fix mode, and `library_fixed.rs` the same program after it.

#![allow(clippy::cast_possible_wrap, reason = "the check follows this cast")]

use hydracache::cached;

use super::sqlx::{query, query_as, query_scalar};

const SCHEMA: &str = "create table writers (id integer primary key, name text);
    create table novels (id integer primary key, rack int, writer int references writers, title text, year int)";

#[cached(tags = ["novels.rack", "novels.rack:?", "novels.rack:{rack}"],
    for each in result.iter() { tags = ["novels.id:{each.0}", "writers.id:{each.1}"] })]
fn on_rack(rack: i64) -> Result<Vec<(i64, i64)>, ()> {
    query_as(
        "select n.id, n.writer, title, name from novels n join writers w on w.id = n.writer where rack = ?",
    )
    .bind(rack)
    .fetch_all()
}

#[cached(ttl = "1h", tags = ["novels.writer", "novels.writer:{writer as i64}"],
    for each in result.iter() { tags = ["novels.id:{each.0}"] })]
fn newest(writer: u64) -> Result<Vec<(i64, String)>, ()> {
    let sql = "select id, title from novels where writer = ? order by year desc limit 3";
    query_as(sql).bind(writer as i64).fetch_all()
}

#[cached(tags = ["novels.id:{result.0}", "novels.rows"])]
fn of_next_year(year: i64) -> Result<(i64, String), ()> {
    query_as("select id, title from novels where year = ?").bind(year + 1).fetch_one()
}

#[hydracache::invalidates(tags = ["novels.id:{id}"])]
fn retitle(id: i64) {
    query("update novels set title = 'a' where id = ?").bind(id).execute();
}

#[hydracache::invalidates(tags = ["writers.id:{id}"])]
fn rename(id: i64) {
    query("update writers set name = 'a' where id = ?").bind(id).execute();
}

#[hydracache::invalidates(tags = ["novels.id:{id}", "novels.rack:{rack}"])]
fn shelve(id: i64, rack: i64) {
    query("update novels set rack = ? where id = ?").bind(rack).bind(id).execute();
}

#[hydracache::invalidates(tags = ["novels.id:{id}", "novels.rows", "novels.writer"])]
fn discard(id: i64) {
    query("delete from novels where id = ?").bind(id).execute();
}

#[hydracache::invalidates(tags = [
    "novels.rack:{result}", "novels.rows", "novels.writer:{writer}",
], new_row = false)]
fn acquire(writer: i64) -> Result<i64, ()> {
    query_scalar("insert into novels (writer) values (?) returning rack").bind(writer).fetch_one()
}

#[hydracache::invalidates(tags = ["novels.rack"])]
fn empty(rack: i64) {
    query("update novels set rack = null where rack = ?").bind(rack - 1).execute();
}
