//! Reads whose tables or columns are declared somewhere else.

use diesel::dsl::{exists, sql};
use diesel::prelude::*;
use diesel::sql_types::Bool;
use diesel::sqlite::Sqlite;
use lending::authors::Author;
use lending::books::Book;
use lending::schema::{authors, books, loans, members};

use super::Db;

diesel::alias!(
    pub const EDITORS: Alias<Editors> = authors as editors;
);

#[derive(Debug, Queryable, Selectable, Identifiable, Associations)]
#[diesel(table_name = books, belongs_to(Author))]
pub struct Work {
    pub id: i32,
    pub author_id: i32,
    #[diesel(column_name = kind)]
    pub genre: String,
}

#[derive(Debug, HasQuery)]
#[diesel(table_name = books, base_query = books::table.inner_join(authors::table))]
pub struct Card {
    pub title: String,
    #[diesel(select_expression = loans::table.count().single_value())]
    pub lent: Option<i64>,
}

#[derive(Debug, Queryable, Selectable)]
#[diesel(table_name = loans)]
pub struct Receipt {
    pub member_id: Option<i32>,
    #[diesel(embed)]
    pub work: Work,
}

pub fn works_of(conn: &mut Db, author: &Author) -> QueryResult<Vec<Book>> {
    Work::belonging_to(author).load(conn)
}

pub fn titles_of(conn: &mut Db, author: &Author) -> QueryResult<Vec<String>> {
    Work::belonging_to(author).select(books::title).load(conn)
}

pub fn cards(conn: &mut Db) -> QueryResult<Vec<Card>> {
    Card::query().load(conn)
}

pub fn receipts(conn: &mut Db) -> QueryResult<Vec<Receipt>> {
    loans::table.inner_join(books::table).select(Receipt::as_select()).load(conn)
}

pub fn all_editors(conn: &mut Db) -> QueryResult<Vec<Author>> {
    EDITORS.load(conn)
}

pub fn namesakes(conn: &mut Db) -> QueryResult<Vec<i32>> {
    let others = diesel::alias!(authors as others);
    let same_name = others.field(authors::name).eq(members::name);
    members::table.inner_join(others.on(same_name)).select(others.field(authors::visits)).load(conn)
}

pub fn audience(conn: &mut Db) -> QueryResult<Vec<(String, Option<String>)>> {
    let joined = books::table.left_join(loans::table.inner_join(members::table));
    joined.select((books::title, members::name.nullable())).load(conn)
}

pub fn is_lent(conn: &mut Db, book: i32) -> QueryResult<bool> {
    diesel::select(exists(loans::table.filter(loans::book_id.eq(book)))).get_result(conn)
}

/// The `select` of the subquery does not narrow the outer query.
pub fn by_novelists(conn: &mut Db) -> QueryResult<Vec<Book>> {
    let novelists = books::table.filter(books::kind.eq("novel")).select(books::author_id).into_boxed();
    books::table.filter(books::author_id.eq_any(novelists)).load(conn)
}

fn by_title() -> books::BoxedQuery<'static, Sqlite> {
    books::table.order(books::title).into_boxed()
}

pub fn search(conn: &mut Db, kind: Option<String>) -> QueryResult<Vec<Book>> {
    let mut query = by_title();
    if let Some(kind) = kind {
        query = query.filter(books::kind.eq(kind));
    }
    query.load(conn)
}

pub fn everybody(conn: &mut Db) -> QueryResult<Vec<String>> {
    authors::table.select(authors::name).union(members::table.select(members::name)).load(conn)
}

pub fn popular(conn: &mut Db) -> QueryResult<Vec<String>> {
    authors::table.filter(sql::<Bool>("authors.visits > 9")).select(authors::name).load(conn)
}

pub fn lent_titles(conn: &mut Db) -> QueryResult<Vec<String>> {
    let lent = sql::<Bool>("books.id in (select book_loans.book_id from book_loans)");
    books::table.filter(lent).select(books::title).load(conn)
}

#[derive(Debug)]
pub struct Worker;

impl Worker {
    pub fn execute<T>(&self, job: impl FnOnce() -> T) -> T {
        job()
    }
}

/// Uses the names of a table and of Diesel's methods, but has no query.
pub fn no_query(worker: &Worker, books: &[Book]) -> Option<i32> {
    worker.execute(move || books.first().map(|book| book.id))
}
