//! The requests of the lending library.

use std::sync::Mutex;

use diesel::connection::{InstrumentationEvent, SimpleConnection as _};
use diesel::prelude::*;
use lending::books::{Book, Retitle};
use lending::members::Contact;
use lending::{authors, books, loans, members};

use super::workload::migrations_with_rows;

pub const READS: &[&str] = &["byline", "works", "novels", "borrowers", "member_name"];

/// Each write with its weight.
pub const WRITES: &[(&str, usize)] = &[
    ("lend", 30),
    ("visit", 20),
    ("acquire", 10),
    ("register", 5),
    ("set_contact", 5),
    ("put_author", 5),
    ("retitle", 5),
    ("recall", 2),
    ("remove_author", 1),
];

pub const UNCACHED_WRITES: &[&str] = &["visit", "set_contact"];

/// The migration has inserted the first few rows.
const ROWS: &str = "
    insert or ignore into authors select n, 'Author ' || n, 0 from numbers;
    insert or ignore into books select n, next, 'Book ' || n, 'novel' from numbers;
    insert or ignore into members select n, 'Member ' || n, null from numbers;
    insert or ignore into book_loans select n, next, n from numbers;";

pub struct Service(Mutex<SqliteConnection>);

impl Service {
    pub async fn connect(file: &str) -> Self {
        let mut conn = SqliteConnection::establish(file).unwrap();
        conn.batch_execute("pragma foreign_keys = on").unwrap();
        Self(Mutex::new(conn))
    }

    pub async fn create(&self, numbers: &str) {
        let tables = migrations_with_rows("migrations", ROWS);
        self.0.lock().unwrap().batch_execute(&[numbers, &tables].concat()).unwrap();
    }

    /// Diesel 2.3 has no commit hook, so this runs before each statement that may commit. The `SELECT` of
    /// `save_changes` comes after its commit.
    pub async fn call_before_commit(&self, hook: impl Fn() + Send + 'static) {
        self.0.lock().unwrap().set_instrumentation(move |event: InstrumentationEvent<'_>| {
            if let InstrumentationEvent::StartQuery { query, .. } = event
                && !query.to_string().starts_with("SELECT")
            {
                hook();
            }
        });
    }

    pub async fn read(&self, read: &str, id: i64) -> String {
        let conn = &mut *self.0.lock().unwrap();
        let id = id.try_into().unwrap();
        match read {
            "byline" => format!("{:?}", authors::byline(conn, id)),
            "works" => format!("{:?}", books::works(conn, id)),
            "novels" => format!("{:?}", books::novels(conn)),
            "borrowers" => format!("{:?}", loans::borrowers(conn, id)),
            "member_name" => format!("{:?}", members::member_name(conn, id)),
            _ => unreachable!(),
        }
    }

    /// A write may fail, as when its parent is missing.
    pub async fn write(&self, write: &str, ids: [i64; 2], step: i32) {
        let conn = &mut *self.0.lock().unwrap();
        let [id, other] = ids.map(|id| id.try_into().unwrap());
        let text = format!("Text {step}");
        let book = |id| Book { id, author_id: other, title: text.clone(), kind: "novel".to_owned() };
        match write {
            "lend" => drop(loans::lend(conn, id, other)),
            "visit" => drop(authors::visit(conn, id)),
            "acquire" => drop(books::acquire(conn, &book(step + 1))),
            "register" => drop(members::register(conn, id, &text)),
            "set_contact" => drop(members::set_contact(conn, id, &Contact { email: Some(text) })),
            "put_author" => drop(authors::put_author(conn, id, &text)),
            "retitle" => drop(book(id).retitle(conn, Retitle { title: text })),
            "recall" => drop(loans::recall(conn, id)),
            "remove_author" => drop(authors::remove_author(conn, id)),
            _ => unreachable!(),
        }
    }
}
