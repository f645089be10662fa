//! Calls each function that uses Diesel, on a new database.

use std::sync::mpsc::{self, Receiver};

use diesel::connection::{InstrumentationEvent, SimpleConnection as _};
use diesel::dsl::sql;
use diesel::prelude::*;
use diesel::sql_types::Text;
use lending::authors::{self, Author};
use lending::books::{self, Book, Retitle};
use lending::loans;
use lending::members::{self, Contact};
use orm_forms::with_diesel::{AsyncDb, Db, asynchronous, composed, reads, writes};

use crate::comparison::assert_found;
use crate::recording::{Call, LOGGED_CHANGES, LOGGING_SCRIPT};

const SURPLUS: &[&str] = &[
    // Another function builds a part of the changeset.
    "withdraw + untitled: reads books",
    "withdraw + untitled: updates books.*",
    // Only the compiler knows these tables.
    "burn_all: unknown write",
    "remove: unknown write",
    "remove_writer: unknown write",
    "shelve: reads books",
    "shelve: unknown write",
    "hide: reads books",
    "hide: unknown read",
    "hide: unknown write",
];

#[tokio::test]
async fn the_check_finds_what_diesel_sends() {
    let mut calls = service_calls();
    calls.extend(read_calls());
    calls.extend(write_calls());
    calls.extend(composed_calls());
    calls.push(record_async("spines", asynchronous::spines).await);
    calls.push(record_async("publish", async |conn| asynchronous::publish(conn, 3).await).await);
    assert_found("../services/lending", "src/with_diesel", &calls, SURPLUS);
}

fn service_calls() -> Vec<Call> {
    let contact = Contact { email: Some("ada@example.org".into()) };
    vec![
        record("author", |conn| authors::author(conn, 1)),
        record("byline", |conn| authors::byline(conn, 1)),
        record("put_author", |conn| authors::put_author(conn, 1, "A Lady")),
        record("visit + author", |conn| authors::visit(conn, 1)),
        record("remove_author", |conn| authors::remove_author(conn, 1)),
        record("works", |conn| books::works(conn, 1)),
        record("novels", books::novels),
        record("acquire", |conn| books::acquire(conn, &Book { id: 4, ..book() })),
        record("Book::retitle", |conn| book().retitle(conn, new_title())),
        record("member_name", |conn| members::member_name(conn, 1)),
        record("register", |conn| members::register(conn, 3, "Edsger")),
        record("set_contact", |conn| members::set_contact(conn, 1, &contact)),
        record("borrowers", |conn| loans::borrowers(conn, 1)),
        record("lend + insert_loan", |conn| loans::lend(conn, 2, 1)),
        record("recall", |conn| loans::recall(conn, 1)),
    ]
}

fn read_calls() -> Vec<Call> {
    let author = Author { id: 1, name: "Austen".into(), visits: 0 };
    vec![
        record("works_of", |conn| reads::works_of(conn, &author)),
        record("titles_of", |conn| reads::titles_of(conn, &author)),
        record("cards", reads::cards),
        record("receipts", reads::receipts),
        record("all_editors", reads::all_editors),
        record("namesakes", reads::namesakes),
        record("audience", reads::audience),
        record("is_lent", |conn| reads::is_lent(conn, 1)),
        record("by_novelists", reads::by_novelists),
        record("search + by_title", |conn| reads::search(conn, Some("novel".into()))),
        record("everybody", reads::everybody),
        record("popular", reads::popular),
        record("lent_titles", reads::lent_titles),
    ]
}

fn write_calls() -> Vec<Call> {
    vec![
        record("store", |conn| writes::store(conn, &book())),
        record("revise", |conn| writes::revise(conn, 1, &new_title(), Some("draft"))),
        record("import", |conn| writes::import(conn, &book())),
        record("replace", |conn| writes::replace(conn, &book())),
        record("enrol_authors", writes::enrol_authors),
        record("add_anonymous", writes::add_anonymous),
        record("take_drafts", writes::take_drafts),
        record("discard", |conn| writes::discard(conn, &[book()])),
        record("expel", |conn| writes::expel(conn, 1)),
        record("return_all", writes::return_all),
        record("burn", writes::burn),
        record("burn_all", writes::burn_all),
        record("remove", |conn| writes::remove(conn, &book())),
        record("remove_writer", |conn| writes::remove_writer(conn, &book())),
        record("shelve", writes::shelve),
        record("hide", |conn| writes::hide(conn, 1)),
    ]
}

fn composed_calls() -> Vec<Call> {
    vec![
        record("shelf + SPINE", composed::shelf),
        record("draft_titles + of_author + is_draft", |conn| composed::draft_titles(conn, 2)),
        record("page", composed::page),
        record("credits", composed::credits),
        record("withdraw + untitled", composed::withdraw),
        record("forget", |conn| composed::forget(conn, true)),
        record("purge", |conn| composed::purge(conn, Some(1))),
    ]
}

fn book() -> Book {
    Book { id: 1, author_id: 1, title: "Emma".into(), kind: "novel".into() }
}

fn new_title() -> Retitle {
    Retitle { title: "Sanditon".into() }
}

fn record<T>(functions: &'static str, call: impl FnOnce(&mut Db) -> QueryResult<T>) -> Call {
    let (mut conn, sent) = recording_connection();
    call(&mut conn).expect(functions);
    finish(functions, &mut conn, &sent)
}

async fn record_async<T>(
    functions: &'static str,
    call: impl AsyncFnOnce(&mut AsyncDb) -> QueryResult<T>,
) -> Call {
    let (conn, sent) = recording_connection();
    let mut conn = AsyncDb::new(conn);
    call(&mut conn).await.expect(functions);
    conn.spawn_blocking(move |conn| Ok(finish(functions, conn, &sent))).await.unwrap()
}

fn recording_connection() -> (Db, Receiver<String>) {
    let mut conn = lending::database();
    let script = select_text(&mut conn, LOGGING_SCRIPT);
    conn.batch_execute(&script).unwrap();
    let (sender, sent) = mpsc::channel();
    conn.set_instrumentation(move |event: InstrumentationEvent<'_>| {
        if let InstrumentationEvent::StartQuery { query, .. } = event {
            sender.send(query.to_string()).unwrap();
        }
    });
    (conn, sent)
}

fn finish(functions: &'static str, conn: &mut Db, sent: &Receiver<String>) -> Call {
    let statements = sent.try_iter().collect();
    Call { functions, statements, logged_changes: select_text(conn, LOGGED_CHANGES) }
}

fn select_text(conn: &mut Db, query: &str) -> String {
    sql::<Text>(query).get_result(conn).unwrap()
}
