//! Tags that the check cannot know.

use hydracache::{Tag, cached, invalidates};

use super::query;

const SCHEMA: &str = "create table stock (id integer primary key, amount integer)";

#[cached(tags = [Tag::entity("stock", id)])]
fn amount(id: i64) -> i64 {
    query("select amount from stock where id = $1", id)
}

#[cached(tags = ["stock_total"])]
fn total() -> i64 {
    query("select sum(amount) from stock", 0)
}

#[cached]
fn rates() -> i64 {
    query("select rate from {table}", 0)
}

#[invalidates(tags = ["{tag}"])]
fn import(tag: &str) {
    query::<()>("delete from stock", 0);
}
