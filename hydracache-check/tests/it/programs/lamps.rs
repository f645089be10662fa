//! Attributes on writes that take a pool or a transaction. Each test adds the callers.

use hydracache::{cached, invalidates};

use super::sqlx::query;

const SCHEMA: &str = "create table lamps (id integer primary key, watts integer);
    create table fuses (id integer primary key, amps integer)";

#[cached(tags = ["lamps.id:{id}"])]
fn watts(id: i64) -> i64 {
    query("select watts from lamps where id = ?").bind(id).fetch()
}

#[invalidates(tags = ["lamps.id:{id}"])]
fn dim(db: &impl super::driver::Executor, id: i64) {
    query("update lamps set watts = 5 where id = ?").bind(id).execute();
}

#[cached(tags = ["fuse:{id}"])]
fn amps(id: i64) -> i64 {
    query("select amps from fuses where id = ?").bind(id).fetch()
}

#[invalidates(tags = ["fuse:{id}"])]
fn change(db: &impl super::driver::Executor, id: i64) {
    query("update fuses set amps = 5 where id = ?").bind(id).execute();
}

#[invalidates(tags = ["lamps.id:{id}"])]
fn flicker(id: i64) {
    query("update lamps set watts = 0 where id = ?").bind(id).execute();
    #[cfg(not(test))]
    std::thread::sleep(id);
}
