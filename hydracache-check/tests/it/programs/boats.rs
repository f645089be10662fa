//! A read without tags, for the fix mode. Each test adds its own writes.

use hydracache::cached;

use super::query;

const SCHEMA: &str = "create table boats (id integer primary key, name text, views integer, seen_at text)";

#[cached]
fn boat(id: i64) -> Option<String> {
    query("select name, views, seen_at from boats where id = $1", id)
}
