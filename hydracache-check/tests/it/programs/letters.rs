//! A program as the fix mode has tagged it. Each test edits a copy, but keeps its lines and its attributes.

use hydracache::{cached, invalidates};

use super::sqlx::query;

const SCHEMA: &str =
    "create table letters (id integer primary key, tray integer, subject text, opened integer)";

#[cached(ttl = "5m", tags = ["letters.id:{id}"])]
fn letter(id: i64) -> Option<String> {
    query("select subject, opened from letters where id = ?").bind(id).fetch()
}

#[cached(tags = ["letters.tray"])]
fn in_tray(tray: i64) -> Vec<String> {
    query("select subject from letters where tray = ?").bind(tray).fetch()
}

#[invalidates(tags = ["letters.id:{id}", "letters.tray"])]
fn retitle(id: i64, tray: i64) -> i64 {
    query("update letters set subject = 'a' where id = ?").bind(id).bind(tray).execute();
    id
}

/// The user has answered the counter's question.
#[invalidates(tags = ["letters.id:{id}"])]
fn open(id: i64) {
    query("update letters set opened = opened + 1 where id = ?").bind(id).execute();
}

#[invalidates(tags = ["letters.id:{id}", "post_office", "letters.tray"])]
fn burn(id: i64, tray: i64) -> i64 {
    query("delete from letters where id = ?").bind(id).bind(tray).execute();
    id
}
