//! `harbour.rs` is a program before the fix mode, and `harbour_fixed.rs` the same program after it.

use std::collections::HashMap;

use hydracache::writes::CommitList;
use hydracache::{HydraCacheEntity, Tag, cached, cached_impl};

use super::query;

const SCHEMA: &str = "create table piers (id integer primary key, name text);
    create table ships (id integer primary key, pier integer references piers on delete cascade, name text);
    create table harbour_fees (ship integer references ships on delete cascade, cents integer);
    create table harbour_inspections (ship integer references ships on delete cascade, note text);
    create table harbour_pilots (ship integer references ships on delete cascade, name text)";

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "ship", collection = "ships")]
struct Ship {
    #[hydracache(id)]
    id: i64,
}

#[cached(tags = ["piers.rows"])]
pub(crate) fn pier(id: i64) -> Option<String> {
    query("select name from piers where id = $1", id)
}

#[cached(bulk = ids, entries = pier(*ids))]
fn piers(ids: &[i64]) -> HashMap<i64, Option<String>> {
    query("select id, name from piers where id = any($1)", ids[0])
}

#[cached(ttl = "5m", tags = ["ships.rows"])]
fn moored(pier: i64) -> Vec<Ship> {
    query("select id from ships where pier = $1", pier)
}

pub(crate) struct Office;

#[cached_impl]
impl Office {
    #[cached(ttl = "1h", max_capacity = 1000, jitter = "10%", wait_timeout = "10s",
        tags = ["harbour_fees.rows", "harbour_inspections.rows", "harbour_pilots.rows"])]
    fn bill(ship: i64) -> String {
        query("select * from harbour_fees, harbour_inspections, harbour_pilots where ship = $1", ship)
    }

    /// Takes all its ships along.
    #[inline]
    #[hydracache::invalidates(tags = [
        "harbour_fees.rows", "harbour_inspections.rows", "harbour_pilots.rows", "piers.rows",
        "ships.rows",
    ])]
    pub(crate) fn demolish(id: i64) {
        query::<()>("delete from piers where id = $1", id);
    }
}

#[hydracache::invalidates(tags = ["piers.rows"])]
pub(crate) fn build(id: i64) {
    query::<()>("insert into piers values ($1, 'new')", id);
}

#[hydracache::invalidates(tags = ids.iter().map(|id| Tag::entity("ship", id)))]
fn tow(ids: &[i64]) {
    query::<()>("update ships set pier = 1 where id = any($1)", ids[0]);
}

#[hydracache::invalidates(tags = ["invoices", "harbour_fees.rows"])]
fn charge(ship: i64) {
    query::<()>("insert into harbour_fees values ($1, 100)", ship);
}

#[hydracache::invalidates(tags = ["harbour_fees.rows"])]
#[hydracache::invalidates(tags = ["invoices"], when = |is_paid| *is_paid)]
fn refund(ship: i64) -> bool {
    query("delete from harbour_fees where ship = $1", ship)
}

#[hydracache::invalidates(tags = ["invoices", "harbour_inspections.rows"], at = commit(list))]
fn inspect(list: &CommitList, ship: i64) {
    query::<()>("insert into harbour_inspections values ($1, 'fine')", ship);
}
