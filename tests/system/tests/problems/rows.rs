//! Rows that the cache cannot see, and tags such as `lodger:*` that miss.

use hydracache::prelude::*;

use crate::process::{installed, local};
use crate::setup::{is_reached, read};

#[derive(Debug, Clone, PartialEq, serde::Serialize, HydraCacheEntity)]
#[hydracache(entity = "lodger", collection = "lodgers")]
struct Lodger {
    #[hydracache(id)]
    id: u64,
}

#[invalidates(tags = ["lodger:{id}"])]
fn check_in(id: u64) {}

fn latest() -> Lodger {
    Lodger { id: read() }
}

/// Runs the function that has the mistake, or its twin.
fn check(cured: bool, planted: fn() -> u64, twin: fn() -> u64) -> Runtime {
    let runtime = installed(local());
    assert_eq!(is_reached(if cured { twin } else { planted }, || check_in(read())), cured);
    runtime
}

pub(crate) async fn printed_row(cured: bool) -> Runtime {
    #[derive(Debug, Clone, PartialEq)]
    struct Lobby(Option<Lodger>);
    #[cached]
    fn planted_lobby() -> Lobby {
        Lobby(Some(latest()))
    }
    #[cached(tags = ["lodger:*"])]
    fn lobby() -> Lobby {
        Lobby(Some(latest()))
    }
    check(cured, || planted_lobby().0.unwrap().id, || lobby().0.unwrap().id)
}

pub(crate) async fn serialized_row(cured: bool) -> Runtime {
    #[derive(Clone, serde::Serialize)]
    struct Answer {
        lodgers: Vec<Lodger>,
    }
    #[cached]
    fn planted_answer() -> Answer {
        Answer { lodgers: vec![latest()] }
    }
    #[cached(tags = ["lodger:*"])]
    fn answer() -> Answer {
        Answer { lodgers: vec![latest()] }
    }
    check(cured, || planted_answer().lodgers[0].id, || answer().lodgers[0].id)
}

pub(crate) async fn misspelled_any_row(cured: bool) -> Runtime {
    #[cached(tags = ["lodgers:*"])]
    fn planted_occupancy() -> u64 {
        read()
    }
    #[cached(tags = ["lodger:*"])]
    fn occupancy() -> u64 {
        read()
    }
    let runtime = check(cured, planted_occupancy, occupancy);
    if cured {
        run_right_programs();
    }
    runtime
}

pub(crate) async fn wide_write_of_shown_rows(cured: bool) -> Runtime {
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "cook", collection = "cooks")]
    struct Cook(#[hydracache(id)] u64);
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "dish")]
    struct Dish(#[hydracache(id)] u64, Cook);
    #[cached(tags = ["dish:1"])]
    fn dish() -> Dish {
        Dish(1, Cook(1))
    }
    #[invalidates(tags = ["cook:{id}", "cooks"])]
    fn planted_hire(id: u64) {}
    #[invalidates(tags = ["cook:{id}"])]
    fn hire(id: u64) {}

    let runtime = installed(local());
    dish();
    if cured {
        hire(2);
    } else {
        planted_hire(2);
    }
    assert_eq!(dish::peek().is_some(), cured);
    runtime
}

#[cached]
fn beds() -> u64 {
    u64::MAX
}

pub(crate) async fn page_with_a_setting(cured: bool) -> Runtime {
    #[derive(Debug, Clone)]
    struct Register(Lodger, u64);
    #[cached]
    fn planted_register() -> Register {
        Register(latest(), beds())
    }
    #[cached(tags = ["lodger:*"])]
    fn register() -> Register {
        Register(latest(), beds())
    }
    check(cured, || planted_register().0.id, || register().0.id.min(register().1))
}

/// Without `Debug` or `Serialize`, only the type can show the rows.
pub(crate) async fn opaque_page_with_a_setting(cured: bool) -> Runtime {
    #[derive(Clone)]
    struct Opaque<T>(T, u64);
    #[cached(only = ["lodger_book"])]
    fn planted_guest_book() -> Opaque<Lodger> {
        Opaque(latest(), beds())
    }
    #[cached(only = ["lodger_book"], tags = |book| hydracache::entity_tags(&book.0))]
    fn guest_book() -> Opaque<Lodger> {
        Opaque(latest(), beds())
    }
    #[invalidates(tags = ["lodger_book"])]
    fn replace_book() {}
    let first_id = |Opaque(lodger, beds): Opaque<Lodger>| lodger.id.min(beds);
    let runtime = installed(local());
    let call = || first_id(if cured { guest_book() } else { planted_guest_book() });
    let listed = call();
    assert_eq!(is_reached(call, || check_in(listed)), cured);
    assert!(is_reached(call, replace_book));
    runtime
}

pub(crate) async fn loader_saves_inner_row(cured: bool) -> Runtime {
    #[derive(Debug, Clone, HydraCacheEntity)]
    #[hydracache(entity = "stay")]
    struct Stay(#[hydracache(id)] u64, Lodger);
    #[derive(Debug, Clone, HydraCacheEntity)]
    #[hydracache(entity = "visit")]
    struct Visit(#[hydracache(id)] u64, #[hydracache(untracked)] Lodger);
    #[cached(only = [])]
    fn stay() -> Stay {
        check_in(7);
        Stay(1, Lodger { id: 7 })
    }
    #[cached(only = [])]
    fn visit() -> Visit {
        check_in(7);
        Visit(1, Lodger { id: 7 })
    }

    let runtime = installed(local());
    for _ in 0..10 {
        assert_eq!(if cured { visit().1 } else { stay().1 }, Lodger { id: 7 });
    }
    assert_eq!(runtime.default_cache().stats().loads, if cured { 1 } else { 10 });
    runtime
}

/// None of these may be reported.
fn run_right_programs() {
    #[cached(tags = ["lodgers"])]
    fn lodgers() -> Vec<Lodger> {
        vec![latest()]
    }
    #[cached]
    fn page_of_a_cached_list() -> (Vec<Lodger>, usize) {
        (lodgers(), 1)
    }
    #[cached(tags = ["lodgers"])]
    fn count_of_a_cached_list() -> usize {
        lodgers().len()
    }
    #[derive(Debug, Clone)]
    #[allow(dead_code, reason = "only `Debug` shows the parts")]
    enum Visitor {
        Lodger(u64),
        Note(String),
        Elsewhere(other::Lodger),
    }
    mod other {
        #[derive(Debug, Clone)]
        #[allow(dead_code, reason = "only `Debug` shows the parts")]
        pub(super) struct Lodger {
            pub(super) id: u64,
            pub(super) hotel: u64,
        }
    }
    #[cached]
    fn names_alike() -> [Visitor; 3] {
        [
            Visitor::Lodger(7),
            Visitor::Elsewhere(other::Lodger { id: 7, hotel: 1 }),
            Visitor::Note("Lodger { id: 7 }".to_owned()),
        ]
    }
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "room")]
    struct Room(#[hydracache(id)] u64, Vec<Lodger>);
    #[cached]
    fn room() -> Room {
        Room(1, vec![latest()])
    }
    #[invalidates(tags = ["room:{id}"])]
    fn move_in(id: u64) {}

    assert!(is_reached(|| page_of_a_cached_list().0[0].id, || check_in(read())));
    assert!(is_reached(|| room().1[0].id, || move_in(1)));
    drop((count_of_a_cached_list(), names_alike()));
    read_a_page_that_begins_empty();
}

/// Its first value has called no function that returns a lodger, but each later one does.
fn read_a_page_that_begins_empty() {
    #[derive(Debug, Clone)]
    struct Page(Vec<Lodger>);
    #[cached]
    fn lodger(id: u64) -> Lodger {
        Lodger { id }
    }
    #[cached]
    fn ids_in(wing: u64) -> Vec<u64> {
        (0..wing).collect()
    }
    #[cached]
    fn lodgers_in(wing: u64) -> Page {
        Page(ids_in(wing).into_iter().map(lodger).collect())
    }

    assert_eq!([lodgers_in(0).0.len(), lodgers_in(1).0.len()], [0, 1]);
    check_in(0);
    assert!(lodgers_in::peek(1).is_none());
}
