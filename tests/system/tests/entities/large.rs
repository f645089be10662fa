//! The callers of values with many rows, which share the tags of those rows.

use hydracache::prelude::*;

use crate::inside::ends;

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "part", collection = "parts")]
struct Part(#[hydracache(id)] u32);

/// All lists have the same rows, except their last one.
#[cached(only = ["depot:1"])]
fn parts(list: u32, rows: u32) -> Vec<Part> {
    (0..rows).chain([rows + list]).map(Part).collect()
}

#[cached]
fn count(list: u32, rows: u32) -> usize {
    parts(list, rows).len()
}

#[cached]
fn total(lists: u32, rows: u32, is_direct: bool) -> usize {
    (0..lists).map(|list| if is_direct { parts(list, rows).len() } else { count(list, rows) }).sum()
}

#[hydracache::test(audit = false)]
async fn a_caller_of_overlapping_lists_depends_on_exactly_their_rows() {
    for (lists, rows) in [(1, 300), (2, 300), (2, 5_000), (40, 300)] {
        for is_direct in [true, false] {
            let read = || assert!(total(lists, rows, is_direct) > 0);
            for (id, is_listed) in [(rows, true), (rows + lists - 1, true), (rows + lists, false)] {
                let tag = format!("part:{id}");
                assert_eq!(ends(&tag, read), is_listed, "{lists} lists, {tag}, direct: {is_direct}");
            }
        }
    }
}
