//! Reads that call other reads.

use std::collections::HashMap;

use hydracache::nested::untracked_sync;
use hydracache::{cached, invalidates};

use super::query;

const SCHEMA: &str = "create table prices (id integer primary key, net integer)";

#[cached(tags = ["price:{id}"])]
fn net(id: i64) -> i64 {
    query("select net from prices where id = $1", id)
}

#[cached]
fn gross(id: i64) -> i64 {
    net(id) * 2
}

#[cached]
fn tax(id: i64) -> i64 {
    gross(id) - query::<i64>("select net from prices where id = $1", id)
}

#[cached(bulk = ids, entries = net(*ids))]
fn nets(ids: &[i64]) -> HashMap<i64, i64> {
    query("select id, net from prices where id = any($1)", ids[0])
}

#[cached(independent)]
fn independent(id: i64) -> i64 {
    gross(id)
}

#[cached]
fn not_tracked(id: i64) -> i64 {
    untracked_sync(|| net(id))
}

#[cached]
fn past_the_cache(id: i64) -> i64 {
    net::uncached(id)
}

#[invalidates(tags = ["price:{id}"])]
fn reprice(id: i64) {
    query::<()>("update prices set net = 1 where id = $1", id);
}
