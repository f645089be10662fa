//! The tags of 0.1.32 for a loader that creates a missing row, a prefetch, and a computed key.

use hydracache::{cached, invalidates};

use super::{Db, query, query_scalar};

const SCHEMA: &str = "create table desks (clerk integer primary key, lamp text);
    create table folios (id integer primary key, body text);
    create table wards (code text primary key, name text)";

#[cached(skip(db), tags = ["desks.clerk:{clerk}"])]
fn lamp(db: &Db, clerk: i64) -> Result<Vec<String>, ()> {
    if saved_lamp(db, clerk)?.is_empty() {
        add_desk(db, clerk)?;
    }
    query_scalar("select lamp from desks where clerk = ?").bind(clerk).fetch_all(db)
}

#[cached(skip(db), tags = ["desks.clerk:{clerk}"])]
fn saved_lamp(db: &Db, clerk: i64) -> Result<Vec<String>, ()> {
    query_scalar("select lamp from desks where clerk = ?").bind(clerk).fetch_all(db)
}

#[invalidates(tags = ["desks.clerk:{clerk}"])]
fn add_desk(db: &Db, clerk: i64) -> Result<(), ()> {
    query("insert into desks (clerk) values (?) on conflict do nothing").bind(clerk).execute(db)
}

#[cached(skip(db), tags = ["folios.id:{id}"])]
fn folio(db: &Db, id: i64) -> Result<String, ()> {
    query_scalar("select body from folios where id = ?").bind(id).fetch_one(db)
}

#[cached(skip(db), tags = ["folios.id:{id}", "wards.rows"])]
fn ward_names(db: &Db, id: i64) -> Result<Vec<String>, ()> {
    std::thread::spawn(move || drop(folio(&Db, id)));
    query_scalar("select name from wards").fetch_all(db)
}

#[invalidates(tags = ["folios.id:{id}"])]
fn clear_folio(db: &Db, id: i64) -> Result<(), ()> {
    query("update folios set body = '' where id = ?").bind(id).execute(db)
}

#[cached(skip(db), key = typed.replace('-', ""))]
fn typed_ward(db: &Db, typed: &str) -> Result<i64, ()> {
    let code = typed.replace('-', "");
    query_scalar("select count(*) from wards where code = ?").bind(code).fetch_one(db)
}

#[cached(skip(db), tags = ["wards.code:{code}"])]
fn ward(db: &Db, code: &str) -> Result<String, ()> {
    query_scalar("select name from wards where code = ?").bind(code).fetch_one(db)
}

#[invalidates(tags = ["wards.code:{code}", "wards.rows"])]
fn rename_ward(db: &Db, code: &str) -> Result<(), ()> {
    query("update wards set name = 'a' where code = ?").bind(code).execute(db)
}
