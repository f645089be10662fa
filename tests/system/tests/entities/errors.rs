//! An error may mean "not found", so it is invalidated like a `None`.

use std::collections::HashMap;

use hydracache::prelude::*;

use crate::inside::ends;

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "ticket", collection = "tickets")]
struct Ticket(#[hydracache(id)] u64);

#[derive(Debug, Clone)]
struct NotFound;

#[cached(only = ["ticket:{id}"], errors = "1h")]
fn remembered(id: u64) -> Result<Ticket, NotFound> {
    Err(NotFound)
}

#[cached(only = ["ticket:{id}"], when = is_cached)]
fn required(id: u64, is_cached: bool) -> Result<Ticket, NotFound> {
    Err(NotFound)
}

#[cached(only = ["ticket:{ids}"], bulk = ids)]
fn in_bulk(ids: &[u64]) -> Result<HashMap<u64, Ticket>, NotFound> {
    Err(NotFound)
}

#[cached(bulk = ids, entries = required(*ids, false))]
fn bypassed_bulk(ids: &[u64]) -> Result<HashMap<u64, Ticket>, NotFound> {
    Err(NotFound)
}

#[cached]
fn exists(way: &str) -> bool {
    match way {
        "remembered" => remembered(7).is_ok(),
        "required" => required(7, true).is_ok(),
        "bypassed" => required(7, false).is_ok(),
        "bulk" => in_bulk(&[7]).is_ok(),
        _ => bypassed_bulk(&[7]).is_ok(),
    }
}

#[hydracache::test(audit = false)]
async fn an_import_invalidates_a_cached_error_but_another_row_does_not() {
    let read = || assert!(remembered(7).is_err());
    assert!(ends("tickets", read) && ends("ticket:*", read) && !ends("ticket:8", read));
}

#[hydracache::test(audit = false)]
async fn an_import_invalidates_what_was_computed_from_an_error() {
    for way in ["remembered", "required", "bypassed", "bulk", "bypassed bulk"] {
        for tag in ["ticket:7", "tickets", "ticket:*"] {
            assert!(ends(tag, || assert!(!exists(way))), "{way}: {tag}");
        }
    }
    assert!(!ends("ticket:8", || assert!(!exists("required"))));
}
