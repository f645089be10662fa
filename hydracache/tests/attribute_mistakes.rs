//! Mistakes in attributes that compile. Exactly the functions with `wrong` in their names are reported.
//!
//! Only the runtime of the process lists such problems, so this is a program of its own.

#![allow(clippy::unwrap_used, reason = "a test may unwrap")]
#![allow(dead_code, reason = "the report needs no call")]

use std::cell::Cell;

use futures_util::FutureExt as _;
use hydracache::prelude::*;

#[derive(Debug, Clone, Copy, Default, PartialEq)]
struct Note {
    id: u8,
    revision: u8,
}

thread_local! {
    static TABLE: Cell<Note> = Cell::default();
}

#[cached]
fn note(id: u8) -> Note {
    TABLE.get()
}

fn update(row: &mut Note) {
    row.revision += 1;
    TABLE.set(*row);
}

#[cache_put(note(row.id) = row)]
fn wrong_save(row: &mut Note) {
    update(row);
}

#[cache_put(note(row.id) = Note { id: 0, ..row })]
fn wrong_mut_value(mut row: Note) {
    update(&mut row);
}

#[cache_put(note(row.id) = row)]
fn wrong_rebound(row: Note) {
    let mut row = row;
    update(&mut row);
}

impl Note {
    #[cache_put(note(self.id) = self)]
    #[invalidates(tags = ["all"])]
    fn wrong_receiver(&mut self) {
        update(self);
    }
}

#[async_trait::async_trait]
trait Save {
    async fn wrong_of_trait(&mut self);
}

#[async_trait::async_trait]
impl Save for Note {
    #[cache_put(note(self.id) = self)]
    async fn wrong_of_trait(&mut self) {
        update(self);
    }
}

#[cached(tags = ["all"])]
fn status() -> String {
    String::new()
}

#[cache_put(status() = "order shipped".to_owned())]
fn with_its_name_in_a_string(order: &mut Note) {
    update(order);
}

#[cache_put(note(row.id))]
fn save_and_return(row: &mut Note) -> Note {
    update(row);
    *row
}

#[cache_put(note(row.id) = Note { revision: row.revision, ..*row })]
fn save_on(revision: &mut u8, row: &Note) {
    *revision += 1;
    TABLE.set(*row);
}

#[test]
fn a_value_that_the_body_may_change_is_not_stored() {
    let saves: [fn(Note); 5] = [
        |mut row| wrong_save(&mut row),
        wrong_mut_value,
        wrong_rebound,
        |mut row| row.wrong_receiver(),
        |mut row| row.wrong_of_trait().now_or_never().unwrap(),
    ];
    Runtime::isolated().sync_scope(|| {
        for (at, save) in saves.into_iter().enumerate() {
            save(note(0));
            assert_eq!(note::peek(0), None, "save {at}");
        }
        assert_eq!(note(0).revision, 5);

        save_and_return(&mut note(0));
        assert_eq!(note::peek(0), Some(TABLE.get()));
        save_on(&mut 0, &Note::default());
        assert_eq!(note::peek(0), Some(Note::default()));
    });
}

#[test]
fn a_value_is_not_stored_under_an_id_that_the_body_replaces() {
    #[cache_put(note(row.id))]
    fn insert(row: &mut Note) -> Note {
        row.id = 7;
        *row
    }
    Runtime::isolated().sync_scope(|| {
        insert(&mut Note::default());
        assert_eq!(note::peek(0), None);
    });
}

#[test]
fn each_mistake_is_reported_and_nothing_else() {
    let problems = Runtime::builder().install().unwrap().problems();
    let expected = [
        ("wrong_save", "may change `row`"),
        ("wrong_mut_value", "may change `row`"),
        ("wrong_rebound", "may change `row`"),
        ("wrong_receiver", "may change `self`"),
        ("wrong_of_trait", "may change `self`"),
    ];
    for (function, cause) in expected {
        let is_it = |problem: &String| [function, cause, file!()].iter().all(|part| problem.contains(part));
        assert!(problems.iter().any(is_it), "{function}: {problems:#?}");
    }
    assert_eq!(problems.len(), expected.len(), "{problems:#?}");
}
