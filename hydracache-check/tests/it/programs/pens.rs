//! Reads that have only one of the two tags for an insert with `{result}`.

#![allow(clippy::unnecessary_wraps, reason = "only a `Result` gets `{result}`")]

use hydracache::{cached, invalidates};

use super::sqlx::query;

const SCHEMA: &str =
    "create table pens (id integer primary key, name text); create table refills (pen int, ink int)";

#[cached(tags = ["pens.id:?"])]
fn pen(id: i64) -> Option<String> {
    query("select name from pens where id = ?").bind(id).fetch()
}

#[invalidates(tags = ["pens.id:{id}"])]
fn rename(id: i64) {
    query("update pens set name = 'new' where id = ?").bind(id).execute();
}

#[cached(tags = ["refills.pen:{pen}"])]
fn refills(pen: i64) -> Result<(i64, i64), ()> {
    query("select count(*), sum(ink) from refills where pen = ?").bind(pen).fetch_one()
}

#[invalidates(tags = ["refills.pen:{result}"], new_row = false)]
fn sell(number: i64) -> Result<i64, ()> {
    let pen = number + 1;
    query("insert into refills (pen) values (?)").bind(pen).execute();
    Ok(pen)
}
