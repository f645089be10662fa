//! Tags by hand that come from a read's value.

use hydracache::{HydraCacheEntity, cached, invalidates};

use super::sqlx::{query, query_as};

const SCHEMA: &str = "create table crates (id integer primary key, dock int, label text unique);
    create table drums (id integer primary key, dock int);
    create table pallets (id integer primary key, bay int, weight int)";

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

#[invalidates(tags = ["crate:*"])]
fn relabel_all() {
    query("update crates set label = id").execute();
}

#[invalidates(tags = ["crate:*"])]
fn unload_any(dock: i64) {
    query("insert into crates (dock) values (?)").bind(dock).execute();
}

#[derive(HydraCacheEntity)]
#[hydracache(entity = "drum", collection = "drums")]
struct Drum(#[hydracache(id)] i64);

#[cached(tags = ["drums"], for id in result { tags = ["drum:{id}"] })]
fn drums_on(dock: i64) -> Result<Vec<i64>, ()> {
    query_as("select id from drums where dock = ?").bind(dock).fetch_all()
}

#[invalidates(tags = ["drum:*"])]
fn roll_in(dock: i64) {
    query("insert into drums (dock) values (?)").bind(dock).execute();
}

#[cached(for pallet in result.iter() { tags = ["pallets.id:{pallet.0}"] })]
fn in_bay(bay: i64) -> Result<Vec<(i64, i64)>, ()> {
    query_as("select id, weight from pallets where bay = ?").bind(bay).fetch_all()
}

#[invalidates(tags = ["pallets.id:{pallet}"])]
fn weighed(pallet: i64) {}

fn weigh(id: i64) {
    query("update pallets set weight = 1 where id = ?").bind(id).execute();
    weighed(id);
}

fn weigh_other(id: i64, other: i64) {
    query("update pallets set weight = 1 where id = ?").bind(id).execute();
    weighed(other);
}

fn weigh_next(id: i64) {
    query("update pallets set weight = 1 where id = ?").bind(id).execute();
    weighed(id + 1);
}
