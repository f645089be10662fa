//! The cached functions. They must be linked, so their number does not grow with the generated source.

#![allow(dead_code, reason = "the check reads these functions, and nothing calls them")]

use hydracache::cached;

fn query(sql: &str, id: i64) -> String {
    format!("{sql} {id}")
}

#[cached(tags = ["account:{id}"])]
fn account(id: i64) -> String {
    query("select * from accounts where id = $1", id)
}

#[cached(tags = ["account:*"])]
fn accounts_above(total: i64) -> String {
    query("select id from accounts where total > $1", total)
}
