//! The tags of 0.1.30 for columns that another read has in a computed key, which hides nothing.

use hydracache::{cached, invalidates};

use super::{Db, query, query_scalar};

const SCHEMA: &str = "create table guests (id integer primary key, name text);
    create table mailboxes (address text primary key, quota integer);
    create table realms (slug text primary key, motto text)";

struct Auth(i64, String);

impl Auth {
    fn id(&self) -> i64 {
        self.0
    }

    fn realm(&self) -> String {
        self.1.clone()
    }
}

#[cached(skip(db), key = auth.id().abs(), tags = ["guests.rows"])]
fn own_name(db: &Db, auth: &Auth) -> Result<String, ()> {
    query_scalar("select name from guests where id = ?").bind(auth.id()).fetch_one(db)
}

#[cached(skip(db), tags = ["guests.id:{id}"])]
fn guest(db: &Db, id: i64) -> Result<String, ()> {
    query_scalar("select name from guests where id = ?").bind(id).fetch_one(db)
}

#[invalidates(tags = ["guests.id:{id}", "guests.rows"])]
fn rename_guest(db: &Db, id: i64) -> Result<(), ()> {
    query("update guests set name = 'a' where id = ?").bind(id).execute(db)
}

#[cached(skip(db), key = auth.realm(), tags = ["realms.rows"])]
fn own_motto(db: &Db, auth: &Auth) -> Result<String, ()> {
    query_scalar("select motto from realms where slug = ?").bind(auth.realm()).fetch_one(db)
}

#[cached(skip(db), key = Auth::realm(auth), tags = ["realms.rows"])]
fn banner(db: &Db, auth: &Auth) -> Result<String, ()> {
    query_scalar("select motto from realms where slug = ?").bind(Auth::realm(auth)).fetch_one(db)
}

#[cached(skip(db), tags = ["realms.slug:{slug}"])]
fn motto(db: &Db, slug: &str) -> Result<String, ()> {
    query_scalar("select motto from realms where slug = ?").bind(slug).fetch_one(db)
}

#[invalidates(tags = ["realms.rows", "realms.slug:{slug}"])]
fn change_motto(db: &Db, slug: &str) -> Result<(), ()> {
    query("update realms set motto = 'a' where slug = ?").bind(slug).execute(db)
}

#[cached(skip(db), key = address.trim().to_lowercase(), tags = ["mailboxes.rows"])]
fn typed_quota(db: &Db, address: &str) -> Result<i64, ()> {
    query_scalar("select quota from mailboxes where address = ?").bind(address).fetch_one(db)
}

#[cached(skip(db), tags = ["mailboxes.address:{address}"])]
fn quota(db: &Db, address: &str) -> Result<i64, ()> {
    query_scalar("select quota from mailboxes where address = ?").bind(address).fetch_one(db)
}

#[invalidates(tags = ["mailboxes.address:{address}", "mailboxes.rows"])]
fn raise_quota(db: &Db, address: &str) -> Result<(), ()> {
    query("update mailboxes set quota = 9 where address = ?").bind(address).execute(db)
}
