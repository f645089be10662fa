//! Reads whose tags are missing or dotted. Each test adds its own writes.

use hydracache::{cached, invalidates};

use super::{driver, query};

const SCHEMA: &str = "create table buoys (id integer primary key, name text);
    create table flags (id integer primary key, name text);
    create table logs (id integer primary key, line text);
    create table tides (id integer primary key, height integer);
    create table winds (speed integer)";

#[cached(tags = ["buoys.detail:{id}"])]
fn buoy(id: i64) -> Option<String> {
    query("select name from buoys where id = $1", id)
}

#[cached]
fn flag(id: i64) -> Option<String> {
    query("select name from flags where id = $1", id)
}

#[invalidates(flag(id))]
fn rename_flag(id: i64) {
    query::<()>("update flags set name = 'a' where id = $1", id);
}

#[cached]
fn line(id: i64) -> Result<String, ()> {
    driver::Connection.fetch_one("select line from logs where id = $1", id)
}

#[cached]
fn tide(id: i64) -> Result<String, ()> {
    driver::Connection.fetch_one("select height from tides where id = $1", id)
}

#[cached]
fn tide_or_default(id: i64) -> String {
    tide(id).unwrap_or_default()
}

#[cached(tags = ["winds.rows"])]
fn wind() -> i64 {
    query("select max(speed) from winds", 0)
}

#[cached]
fn weather(is_short: bool) -> i64 {
    if is_short { query("select min(speed) from winds", 0) } else { wind() }
}
