//! A count that is tagged like a list.

use hydracache::{cached, invalidates};

use super::query;

const SCHEMA: &str = "create table tickets (id integer primary key)";

#[cached(tags = ["tickets"])]
fn sold() -> i64 {
    query("select count(*) from tickets", 0)
}

#[invalidates(tags = ["ticket:{id}"])]
fn sell(id: i64) {
    query::<()>("insert into tickets values ($1)", id);
}
