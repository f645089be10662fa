//! `blog.rs` is a program before the fix mode, and `blog_fixed.rs` the same program after it.

use std::collections::HashMap;

use hydracache::{KeySegment, cached, cached_impl};

use super::sqlx::{query, query_scalar};

const SCHEMA: &str = "create table articles (id integer primary key, author int, title text);
    create table remarks (id integer primary key, article int references articles on delete cascade, body text);
    create table stars (tenant int, reader int, primary key (tenant, reader));
    create table handles (name varchar(20) primary key);
    create table labels (name text primary key)";

#[derive(Clone, KeySegment)]
struct Label(String);

pub(crate) struct Edit {
    pub(crate) article: i32,
}

#[cached(tags = ["articles.id:?", "articles.id:{id}"])]
pub(crate) fn title(id: i64) -> Option<String> {
    query("select title from articles where id = ?").bind(id).fetch()
}

#[cached(bulk = ids, entries = title(*ids))]
fn titles(ids: &[i64]) -> HashMap<i64, Option<String>> {
    query("select id, title from articles where id = any($1)").bind(ids).fetch()
}

#[cached(tags = ["remarks.article", "remarks.article:{article}"])]
pub(crate) fn remarks(article: u64) -> Vec<String> {
    load_remarks(article)
}

fn load_remarks(of: u64) -> Vec<String> {
    query("select body from remarks where article = ?").bind(of).fetch()
}

#[cached(tags = ["handles.rows"])]
fn is_taken(name: &str) -> bool {
    query("select count(*) from handles where name = ?").bind(name).fetch()
}

#[cached(tags = ["labels.name", "labels.name:{label}"])]
fn has_label(label: &Label) -> bool {
    query("select count(*) from labels where name = ?").bind(label).fetch()
}

struct Stars {
    tenant: i64,
}

#[cached_impl]
impl Stars {
    #[cached(key = "{self.tenant}:{reader}", tags = ["stars.reader", "stars.reader:{reader}"])]
    fn has(&self, reader: i64) -> bool {
        query("select 1 from stars where tenant = ? and reader = ?").bind(self.tenant).bind(reader).fetch()
    }

    #[cached(key = "{self.tenant}", tags = ["stars.tenant:{self.tenant}"])]
    fn count(&self) -> i64 {
        query("select count(*) from stars where tenant = ?").bind(self.tenant).fetch()
    }

    #[hydracache::invalidates(tags = ["stars.reader:{reader}", "stars.tenant:{self.tenant}"])]
    fn add(&self, reader: i64) {
        query("insert into stars (tenant, reader) values (?, ?)").bind(self.tenant).bind(reader).execute();
    }

    #[hydracache::invalidates(tags = ["stars.reader", "stars.tenant:{self.tenant}"])]
    fn clear(&self) {
        query("delete from stars where tenant = ?").bind(self.tenant).execute();
    }
}

#[hydracache::invalidates(tags = ["articles.id:{result}"], new_row)]
pub(crate) fn publish(title: &str) -> Result<i64, ()> {
    query_scalar("insert into articles (title) values (?) returning id").bind(title).fetch_one()
}

#[hydracache::invalidates(tags = ["articles.id:{edit.article}"])]
pub(crate) fn retitle(edit: &Edit, other: i32) {
    query("update articles set title = ? where id = ?").bind(other).bind(edit.article).execute();
}

#[hydracache::invalidates(tags = ["articles.id:{id}", "remarks.article:{id}"])]
pub(crate) fn retract(id: i64) {
    query("delete from articles where id = ?").bind(id).execute();
}

#[hydracache::invalidates(tags = ["remarks.article:{from}", "remarks.article:{to}"])]
fn merge(from: i64, to: i64) {
    query("update remarks set article = ? where article = ?").bind(to).bind(from).execute();
}

#[hydracache::invalidates(tags = ["remarks.article"])]
pub(crate) fn answer(article: i64, remark: i64) {
    query("insert into remarks (article) values (?)").bind(article).execute();
    query("update remarks set body = 'answered' where id = ?").bind(remark).execute();
}

#[hydracache::invalidates(tags = ["handles.rows"])]
fn take(name: &str) {
    query("insert into handles (name) values (?)").bind(name).execute();
}

#[hydracache::invalidates(tags = ["labels.name:{label}"])]
fn add_label(label: Label) {
    query("insert into labels (name) values (?)").bind(label).execute();
}

#[hydracache::invalidates(tags = ["labels.name"])]
fn remove_label(name: &str) {
    query("delete from labels where name = ?").bind(name).execute();
}

#[hydracache::invalidates(for each in edits.iter() { tags = ["articles.id:{each.article}"] })]
pub(crate) fn retitle_all(edits: Vec<Edit>) {
    for edit in edits {
        query("update articles set title = 'new' where id = ?").bind(edit.article).execute();
    }
}

#[hydracache::invalidates(
    tags = ["remarks.article:{article}"],
    for each in r#type.iter() { tags = ["articles.id:{each}", "remarks.article:{each}"] },
    for each in readers.0.iter() { tags = ["stars.reader:{each.1}", "stars.tenant:{each.0}"] },
)]
fn purge(article: i64, r#type: &[i64], readers: &Readers) {
    query("delete from remarks where article = ?").bind(article).execute();
    for id in r#type {
        query("delete from articles where id = ?").bind(id).execute();
    }
    for (tenant, reader) in &readers.0 {
        query("insert into stars (tenant, reader) values (?, ?)").bind(tenant).bind(reader).execute();
    }
}

struct Readers(Vec<(i64, i64)>);
