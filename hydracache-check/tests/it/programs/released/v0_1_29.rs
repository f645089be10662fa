//! The tags of 0.1.29 and 0.1.30.

use hydracache::cached;

use super::{Db, query, query_as, query_scalar};

const SCHEMA: &str = "create table receipts (id integer primary key, body text);
    create table vouchers (id integer primary key, body text);
    create table editors (id integer primary key, name text);
    create table essays (id integer primary key, author integer references editors, editor integer references editors, title text);
    create table switches (id integer primary key, is_on integer);
    create table passes (code text primary key, holder integer)";

/// Receipts never change, and a missing one is an error.
#[cached(skip(db), tags = ["receipts.id:?", "receipts.id:{id}"])]
fn receipt(db: &Db, id: i64) -> Result<String, ()> {
    let sql = "select body from receipts where id = ?";
    query("pragma busy_timeout = 100").execute(db)?;
    query_scalar(sql).bind(id).fetch_one(db)
}

#[hydracache::invalidates(tags = ["receipts.id:{result}"], new_row)]
fn issue_receipt(db: &Db) -> Result<i64, ()> {
    query_scalar("insert into receipts (body) values ('a') returning id").fetch_one(db)
}

#[cached(skip(db))]
fn voucher(db: &Db, id: i64, column: &str) -> Result<String, ()> {
    query_scalar(&format!("select {column} from vouchers where id = ?")).bind(id).fetch_one(db)
}

fn issue_voucher(db: &Db) -> Result<i64, ()> {
    query_scalar("insert into vouchers (body) values ('a') returning id").fetch_one(db)
}

/// No essay refers to a new editor.
#[cached(skip(db), tags = ["editors.rows", "essays.id:{id}"])]
fn byline(db: &Db, id: i64) -> Result<(String, String), ()> {
    let sql = "select s.title, e.name from essays s join editors e on e.id = coalesce(s.editor, s.author) where s.id = ?";
    query_as(sql).bind(id).fetch_one(db)
}

#[hydracache::invalidates(tags = ["essays.id:{id}"])]
fn retitle_essay(db: &Db, id: i64) -> Result<(), ()> {
    query("update essays set title = 'a' where id = ?").bind(id).execute(db)
}

#[hydracache::invalidates(tags = ["editors.rows"])]
fn hire(db: &Db) -> Result<(), ()> {
    query("insert into editors (name) values ('a')").execute(db)
}

enum Rule {
    Switch(i64),
    Not(Box<Rule>),
    Both(Box<Rule>, Box<Rule>),
}

fn holds(db: &Db, rule: &Rule) -> Result<bool, ()> {
    Ok(match rule {
        Rule::Switch(id) => query_scalar("select is_on from switches where id = ?").bind(id).fetch_one(db)?,
        Rule::Not(inner) => !holds(db, inner)?,
        Rule::Both(one, other) => holds(db, one)? && holds(db, other)?,
    })
}

#[cached(skip(db), tags = ["switches.rows"])]
fn is_offered(db: &Db, feature: i64) -> Result<bool, ()> {
    holds(db, &Rule::Switch(feature))
}

#[hydracache::invalidates(tags = ["switches.rows"])]
fn turn_on(db: &Db, id: i64) -> Result<(), ()> {
    query("update switches set is_on = 1 where id = ?").bind(id).execute(db)
}

#[cached(skip(db), key = code.as_bytes().to_vec(), tags = ["passes.code:{result.0}"])]
fn pass(db: &Db, code: &str) -> Result<(String, i64), ()> {
    query_as("select code, holder from passes where code = ?").bind(code).fetch_one(db)
}

#[hydracache::invalidates(tags = ["passes.code:{code}"])]
fn withdraw(db: &Db, code: &str) -> Result<(), ()> {
    query("delete from passes where code = ?").bind(code).execute(db)
}
