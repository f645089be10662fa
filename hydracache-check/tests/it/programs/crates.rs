//! Tags by hand that come from a read's value.

use hydracache::{cached, invalidates};

use super::sqlx::{query, query_as};

const SCHEMA: &str = "create table crates (id integer primary key, dock int, label text unique)";

#[cached(for (id, _) in result { tags = ["crate:{id}"] })]
fn on_dock(dock: i64) -> Result<Vec<(i64, String)>, ()> {
    query_as("select id, label from crates where dock = ?").bind(dock).fetch_all()
}

#[cached(tags = |result| ["crate:{result.0}"])]
fn labelled(label: &str) -> Result<(i64, String), ()> {
    query_as("select id, label from crates where label = ?").bind(label).fetch_one()
}

#[invalidates(tags = ["crate:{id}"])]
fn relabel(id: i64, label: &str) {
    query("update crates set label = ? where id = ?").bind(label).bind(id).execute();
}

#[invalidates(tags = ["crate:{id}"])]
fn unload(id: i64, dock: i64) {
    query("insert into crates (id, dock) values (?, ?)").bind(id).bind(dock).execute();
}
