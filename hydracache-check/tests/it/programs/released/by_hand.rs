//! Tags by hand that 0.1.27 has accepted, and that the check cannot prove.

use hydracache::{cached, invalidates};

use super::{Db, Handle, query, query_scalar};

const SCHEMA: &str = "create table memos (id integer primary key, owner integer, body text);
    create table genres (id integer primary key, name text unique);
    create table leaflets (id integer primary key, body text);
    create table captions (id integer primary key, text text);
    create table rowers (id integer primary key, crew integer, name text);
    alter table rowers rename column crew to crew_id";

#[cached(skip(db), tags = ["memos.owner:{owner}"])]
fn memos(db: &Db, owner: i64) -> Result<Vec<String>, ()> {
    query_scalar("select body from memos where owner = ?").bind(owner).fetch_all(db)
}

#[invalidates(tags = ["memos.owner:{owner}"])]
fn memos_changed(owner: i64) {}

fn authorize(owner: i64, user: i64) -> Result<(), ()> {
    if owner == user { Ok(()) } else { Err(()) }
}

fn add_memo(db: &Db, owner: i64, user: i64) -> Result<(), ()> {
    authorize(owner, user)?;
    query("insert into memos (owner) values (?)").bind(owner).execute(db)?;
    memos_changed(user);
    Ok(())
}

/// Each load seeds the same row, so no entry can lack it.
#[cached(skip(db), tags = ["genres"])]
fn genres(db: &Db, page: i64) -> Result<Vec<String>, ()> {
    query("insert into genres (name) values ('other') on conflict do nothing").execute(db)?;
    query_scalar("select name from genres order by id limit 20 offset ?").bind(page * 20).fetch_all(db)
}

#[cached(skip(db), tags = ["leaflet:{id}"])]
fn leaflet(db: &Db, id: i64) -> Result<String, ()> {
    query_scalar("select body from leaflets where id = ?").bind(id).fetch_one(db)
}

/// Its task only warms another entry.
#[cached(skip(db), tags = ["caption:{id}"])]
fn caption(db: &Db, id: i64) -> Result<String, ()> {
    Handle::current().spawn(async move { drop(leaflet(&Db, id)) });
    query_scalar("select text from captions where id = ?").bind(id).fetch_one(db)
}

#[invalidates(tags = ["leaflet:{id}"])]
fn edit_leaflet(db: &Db, id: i64) -> Result<(), ()> {
    query("update leaflets set body = 'a' where id = ?").bind(id).execute(db)
}

#[cached(skip(db), tags = ["rowers.crew:{crew}"])]
fn rowers(db: &Db, crew: i64) -> Result<Vec<String>, ()> {
    query_scalar("select name from rowers where crew_id = ?").bind(crew).fetch_all(db)
}

/// The caller passes the rower's crew.
#[invalidates(tags = ["rowers.crew:{crew}"])]
fn rename_rower(db: &Db, crew: i64, id: i64) -> Result<(), ()> {
    query("update rowers set name = 'a' where id = ?").bind(id).execute(db)
}
