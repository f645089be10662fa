//! Attributes by hand on functions that may return too early. Each test adds the callers.

use hydracache::writes::CommitList;
use hydracache::{cached, invalidates};

use super::{driver, query};

const SCHEMA: &str = "create table locks (id integer primary key, level integer)";

#[cached(tags = ["lock:{id}"])]
fn level(id: i64) -> i64 {
    query("select level from locks where id = $1", id)
}

#[invalidates(tags = ["lock:{id}"])]
fn fill(connection: &mut driver::Connection, id: i64) {
    connection.execute("update locks set level = 1 where id = $1", id);
}

#[invalidates(tags = ["lock:{id}"], at = commit(list))]
fn drain(connection: &mut driver::Connection, list: &CommitList, id: i64) {
    connection.execute("update locks set level = 0 where id = $1", id);
}

#[invalidates(tags = ["lock:{id}"])]
fn claim(pool: &driver::Connection, id: i64) -> driver::Transaction {
    let tx = pool.begin();
    query::<()>("update locks set level = 2 where id = $1", id);
    tx
}

#[invalidates(tags = ["lock:{id}"], at = "always")]
fn prepare(id: i64) -> impl FnOnce() {
    move || query("update locks set level = 3 where id = $1", id)
}
