//! Writes and reads on other threads.

use std::thread;

use hydracache::nested::tracked_sync;
use hydracache::{cached, invalidates};

use super::query;

const SCHEMA: &str = "create table jobs (id integer primary key, state integer)";

#[cached(tags = ["job:{id}"])]
fn state(id: i64) -> i64 {
    query("select state from jobs where id = $1", id)
}

#[cached]
fn on_plain_thread(id: i64) -> i64 {
    thread::spawn(move || state(id)).join().unwrap_or_default()
}

#[cached]
fn on_tracked_thread(id: i64) -> i64 {
    thread::spawn(tracked_sync(move || state(id))).join().unwrap_or_default()
}

#[invalidates(tags = ["job:{id}"])]
fn finish(id: i64) {
    query::<()>("update jobs set state = 1 where id = $1", id);
}

fn finish_later(id: i64) {
    thread::spawn(move || finish(id));
}

#[invalidates(tags = ["job:{id}"])]
fn cancel_later(id: i64) {
    thread::spawn(move || query::<()>("delete from jobs where id = $1", id));
}
