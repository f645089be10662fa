//! Diesel's queries. The check reads this file, but nothing compiles it.

mod schema {
    diesel::table! { authors (id) { id -> Int4, name -> Text, visits -> Int4 } }
    diesel::table! { books (id) { id -> Int4, author_id -> Int4, title -> Text, #[sql_name = "type"] kind -> Text } }
    diesel::table! { #[sql_name = "book_loans"] loans (id) { id -> Int4, book_id -> Int4 } }
    diesel::joinable!(books -> authors (author_id));
}
use diesel::prelude::*;
use schema::{authors, books, loans};

diesel::alias!(authors as editors: Editors);

#[derive(Queryable, Identifiable)]
struct Author { id: i32, name: String, visits: i32 }

#[derive(Queryable, Identifiable, Associations, AsChangeset)]
#[diesel(belongs_to(Author))]
struct Book { id: i32, author_id: i32, title: String, kind: String }

#[derive(AsChangeset)]
#[diesel(table_name = books)]
struct Retitle { title: String }

#[derive(HasQuery)]
#[diesel(table_name = books, base_query = books::table.inner_join(authors::table))]
struct Card {
    title: String,
    #[diesel(select_expression = loans::table.count().single_value())]
    lent: Option<i64>,
}

// => R:authors
fn author(c: &mut Db, id: i32) -> QueryResult<Author> { authors::table.find(id).first(c) }

// => R:books(title,type)
fn novels(c: &mut Db) -> QueryResult<Vec<String>> {
    use schema::books::dsl::*;
    books.filter(kind.eq("novel")).select(title).load(c)
}

// => R:authors(id,name) R:books(author_id,title)
async fn spines(c: &mut AsyncDb) -> QueryResult<Vec<(String, String)>> {
    books::table.inner_join(authors::table).select((books::title, authors::name)).load(c).await
}

// => R:books
fn works(c: &mut Db, of: &Author) -> QueryResult<Vec<Book>> { Book::belonging_to(of).load(c) }

// => R:authors(id) R:book_loans() R:books(author_id,title)
fn cards(c: &mut Db) -> QueryResult<Vec<Card>> { Card::query().load(c) }

// => R:authors
fn all_editors(c: &mut Db) -> QueryResult<Vec<Author>> { editors.load(c) }

// => I:authors U:authors(name)
fn put_author(c: &mut Db, name: &str) -> QueryResult<usize> {
    let new = authors::name.eq(name);
    diesel::insert_into(authors::table).values(new).on_conflict(authors::id).do_update().set(new).execute(c)
}

// => U:authors(visits)
fn visit(c: &mut Db, id: i32) -> QueryResult<usize> {
    let found = author(c, id)?;
    diesel::update(&found).set(authors::visits.eq(authors::visits + 1)).execute(c)
}

impl Book {
    // => U:books(title)
    fn retitle(&self, c: &mut Db, new: Retitle) -> QueryResult<usize> { diesel::update(self).set(new).execute(c) }

    // => U:books(author_id,title,type)
    fn store(&self, c: &mut Db) -> QueryResult<Book> { self.save_changes(c) }
}

// => D:book_loans R:books(author_id,id)
fn recall(c: &mut Db, by: i32) -> QueryResult<usize> {
    let theirs = books::table.filter(books::author_id.eq(by)).select(books::id);
    let open = loans::table.filter(loans::book_id.eq_any(theirs));
    on_backend! { c: postgres { diesel::delete(open).execute(c) } }
}

// => D:books R:books
fn take_drafts(c: &mut Db) -> QueryResult<Vec<Book>> {
    let drafts = books::table.filter(books::kind.eq("draft"));
    let all = drafts.load(c)?;
    diesel::delete(drafts).execute(c).map(|_| all)
}

macro_rules! emptier {
    ($name:ident, $of:ident) => { fn $name(c: &mut Db) -> QueryResult<usize> { diesel::delete($of::table).execute(c) } };
}
// => D:books
emptier!(burn, books);

// => ?write
fn burn_all(c: &mut Db) { for_each_table!(emptier); }

#[cfg(any(test, feature = "demo"))]
// => I:authors
fn demo(c: &mut Db) -> QueryResult<usize> { diesel::insert_into(authors::table).default_values().execute(c) }

// => ?write
fn remove<T: IntoUpdateTarget>(c: &mut Db, row: T) -> QueryResult<usize> { diesel::delete(row).execute(c) }

// => ?write
fn remove_writer(c: &mut Db, book: &Book) -> QueryResult<usize> { diesel::delete(&book.derived_getter()).execute(c) }

// => D:book_loans R:books ?write
fn shelve(c: &mut Db) -> QueryResult<usize> {
    diesel::sql_query("DELETE FROM book_loans").execute(c)?;
    other_crate::archive(books::table).execute(c)
}

// => R:books ?read ?write
fn hide(c: &mut Db, id: i32) -> QueryResult<usize> { books::table.find(id).soft_delete().execute(c) }

// =>
fn no_query(pool: &ThreadPool, books: Vec<Book>) { pool.execute(move || drop(books.first())) }

// => R:books
fn page_and_total(c: &mut Db) -> QueryResult<(Vec<Book>, i64)> {
    let query = books::table.filter(books::kind.eq("novel"));
    Ok((query.load(c)?, query.count().get_result(c)?))
}

// => R:books(author_id,title,type)
fn search(c: &mut Db, by: Option<i32>) -> QueryResult<Vec<String>> {
    let mut query = books::table.order(books::kind.desc()).into_boxed();
    if let Some(by) = by { query = query.filter(books::author_id.eq(by)); }
    query.select(books::title).load(c)
}

// => R:books
fn pick<S>(c: &mut Db, selection: S) -> QueryResult<Rows> { books::table.select(selection).load(c) }

// => R:books(type)
fn is_novel() -> Condition { Box::new(books::kind.eq("novel")) }

#[diesel::dsl::auto_type]
// => R:books
fn shelf() -> _ { books::table.filter(is_novel()) }

// => R:authors
fn shelf_with_authors(c: &mut Db) -> QueryResult<Rows> { shelf().inner_join(authors::table).load(c) }

// => R:book_loans R:books
fn lent(c: &mut Db) -> QueryResult<Vec<String>> {
    books::table.filter(diesel::dsl::sql::<Bool>("id in (select book_id from book_loans)")).select(books::title).load(c)
}

// => R:authors(name,visits) R:books(title)
fn namesakes(c: &mut Db) -> QueryResult<Vec<i32>> {
    let others = diesel::alias!(schema::authors as others);
    books::table.inner_join(others.on(others.field(authors::name).eq(books::title))).select(others.field(authors::visits)).load(c)
}

#[derive(Selectable)]
#[diesel(table_name = books)]
struct Genre { #[diesel(column_name = kind)] genre: String }

#[cfg_attr(feature = "db", derive(diesel::Selectable), diesel(table_name = crate::schema::authors))]
struct Byline { name: String, #[diesel(embed)] genre: Option<Genre> }

// => R:authors(id,name) R:books(author_id,type)
fn bylines(c: &mut Db) -> QueryResult<Vec<Byline>> { authors::table.left_join(books::table).select(Byline::as_select()).load(c) }

// => U:books(title,type)
fn revise(c: &mut Db, new: &Retitle, kind: Option<&str>) -> QueryResult<usize> {
    diesel::update(books::table).set((new, kind.map(|kind| books::kind.eq(kind)))).execute(c)
}

// => U:books
fn revise_any(c: &mut Db, more: impl AsChangeset) -> QueryResult<usize> {
    diesel::update(books::table).set((books::title.eq(""), more)).execute(c)
}

// => D:books I:books
fn overwrite(c: &mut Db, book: &Book) -> QueryResult<usize> { diesel::replace_into(books::table).values(book).execute(c) }

// => U:authors(visits)
async fn reset(c: &mut AsyncDb) -> QueryResult<usize> {
    c.transaction(|c| async move {
        diesel_async::RunQueryDsl::execute(diesel::update(authors::table).set(authors::visits.eq(0)), c).await
    }.scope_boxed()).await
}

struct Order { worn: Vec<(Book, Author)> }

// => D:authors
fn dismiss(c: &mut Db, Json(order): Json<Order>) {
    for (_, book) in &order.worn { diesel::delete(book).execute(c).unwrap(); }
}

// => ?write
fn shadowed(c: &mut Db, book: &Book) { other_crate::each(|book| diesel::delete(book).execute(c)); }

// => ?write
fn script(c: &mut Db, path: &Path) -> QueryResult<()> { c.batch_execute(&fs::read_to_string(path)?) }

// =>
fn tune(c: &mut Db) -> QueryResult<()> { c.batch_execute("PRAGMA foreign_keys = ON") }

// => ?read
fn load_any<Q: LoadQuery>(c: &mut Db, query: Q) -> QueryResult<Rows> { query.load(c) }

// => R:books ?read
fn extended(c: &mut Db) -> QueryResult<Rows> { books::table.with_history().load(c) }

// => D:books U:authors(name)
async fn with_sqlx(c: &mut Db, pool: &PgPool) {
    sqlx::query("update authors set name = $1").bind("").execute(pool).await?;
    diesel::delete(books::table).execute(c)?;
}

// =>
async fn lookalikes(client: &Client, request: Request, hits: &AtomicU64) {
    Router::new().route("/", axum::routing::delete(handler)).route("/all", delete(handler));
    client.execute(request).await?;
    let _ = hits.load(Ordering::Relaxed);
}

mod handlers {
    use crate::schema::*;

    // => R:book_loans(book_id)
    fn loans(c: &mut Db) -> QueryResult<Vec<i32>> {
        use loans::dsl::*;
        loans.select(book_id).load(c)
    }

    // => U:books(title)
    fn renamed_imports(c: &mut Db) -> QueryResult<usize> {
        use books::dsl::{books as all, title as heading};
        use diesel::update as change;
        change(all).set(heading.eq("")).execute(c)
    }
}

// => U:authors
fn appended(c: &mut Db) -> QueryResult<usize> { sql_query("update authors set visits = 0").sql(", name = ''").execute(c) }

// => R:authors R:books
fn appended_in_a_branch(c: &mut Db, has_books: bool) -> QueryResult<Rows> {
    let mut query = diesel::sql_query("select name from authors").into_boxed();
    if has_books { query = query.sql(" where id in (select author_id from books)"); }
    query.load(c)
}

// => U:authors
fn left_to_append() -> BoxedSqlQuery { sql_query("update authors set visits = 0").into_boxed() }

// => U:authors(visits)
fn only_bound(c: &mut Db) -> QueryResult<usize> { sql_query("update authors set visits = $1").bind(0).execute(c) }
