//! Writes with `within`. Each test edits a copy, but keeps its lines and its attributes.

use std::time::Duration;

use hydracache::{cached, invalidates};

use super::sqlx::query;

const SCHEMA: &str = "create table polls (id integer primary key, title text, views integer, votes integer);
    create table ballots (poll integer); create table others (id integer)";

#[cached(tags = ["polls.id:{id}"])]
pub(crate) fn poll(id: i64) -> Option<String> {
    query("select title, views, votes from polls where id = ?").bind(id).fetch()
}

#[cached(tags = ["polls.rows"])]
fn ranking() -> Vec<String> {
    query("select title from polls order by votes").fetch()
}

#[cached]
fn spare(id: i64) -> Option<String> {
    query("select 1 from others").bind(id).fetch()
}

#[invalidates(tags = ["polls.id:{id}"], within = "10s")]
pub(crate) fn view(id: i64) {
    query("update polls set views = views + 1 where id = ?").bind(id).execute();
}

#[invalidates(tags = ["polls.id:{id}"])]
#[invalidates(tags = ["polls.rows"], within = Duration::from_secs(seconds.min(60)))]
fn vote(id: i64, seconds: u64) -> u64 {
    query("update polls set votes = votes + 1 where id = ?").bind(id).execute();
    query("insert into ballots (poll) values (?)").bind(id).execute();
    seconds
}

#[invalidates(tags = ["polls.id:{id}", "polls.rows"], within = "1m")]
fn retitle(id: i64) {
    query("update polls set title = 'a' where id = ?").bind(id).execute();
}
