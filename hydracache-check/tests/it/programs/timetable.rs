//! A read with a tag by hand, whose argument is not a column of the changed table.

use hydracache::{cached, invalidates};

use super::sqlx::query;

const SCHEMA: &str = "create table ferries (id integer primary key, sign text unique);
    create table sailings (id integer primary key, ferry integer references ferries, minute integer)";

#[cached(tags = ["timetable:{sign}"])]
pub(crate) fn timetable(sign: &str) -> Vec<i64> {
    let ferry: i64 = query("select id from ferries where sign = ?").bind(sign).fetch();
    query("select minute from sailings where ferry = ?").bind(ferry).fetch()
}

#[invalidates(tags = ["timetable:{sign}"])]
fn cancel(sign: &str) {
    let ferry: i64 = query("select id from ferries where sign = ?").bind(sign).fetch();
    query("delete from sailings where ferry = ?").bind(ferry).execute();
}
