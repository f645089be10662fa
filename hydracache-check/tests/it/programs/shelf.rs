//! Annotated writes, of which `Draft::save`, `add_review` and `lend` miss a read.

use hydracache::{cache_put, cached, cached_impl, invalidates};

use super::query;

const SCHEMA: &str = "create table books (id integer primary key, title text);
    create table reviews (book_id integer); create table loans (book_id integer)";

struct Books;

#[cached_impl]
impl Books {
    #[cached]
    fn title(id: i64) -> String {
        query("select title from books where id = $1", id)
    }

    #[invalidates(Self::title(id))]
    fn save(id: i64) {
        query::<()>("update books set title = 'a' where id = $1", id);
    }
}

struct Draft;

impl Draft {
    #[invalidates(all(loans))]
    fn save(id: i64) {
        query::<()>("update books set title = 'b' where id = $1", id);
    }
}

#[cache_put(Books::title(id))]
fn retitle(id: i64) -> String {
    query("update books set title = 'c' where id = $1 returning title", id)
}

fn remove(id: i64) {
    query::<()>("delete from books where id = $1", id);
    Books::title_cache().invalidate(id).fire();
    reviews::clear().fire();
}

#[cached(tags = ["book:{id}:reviews"])]
fn reviews(id: i64) -> i64 {
    query("select count(*) from reviews r join books b on b.id = r.book_id where b.id = $1", id)
}

#[invalidates(tags = ["book:{id}"])]
fn add_review(id: i64) {
    query::<()>("insert into reviews values ($1)", id);
}

#[cached(ttl = "1m")]
fn loans() -> i64 {
    query("select count(*) from loans", 0)
}

fn lend(id: i64) {
    query::<()>("insert into loans values ($1)", id);
}
