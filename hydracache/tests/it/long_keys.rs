//! Annotated functions with long arguments and many tags.

use hydracache::key::{MAX_KEY_BYTES, MAX_TAGS};
use hydracache::prelude::*;

use crate::support::isolated_sync;

#[cached]
fn length(text: &str) -> usize {
    text.len()
}

#[cached]
fn of_repeated(count: usize) -> usize {
    length(&"a".repeat(count))
}

#[cache_put(length(text))]
fn overwrite(text: &str) -> usize {
    0
}

#[test]
fn the_longest_argument_is_cached_and_invalidated_with_its_callers() {
    isolated_sync(|| {
        let text = "a".repeat(MAX_KEY_BYTES);
        assert_eq!([of_repeated(text.len()), length(&text)], [text.len(); 2]);
        assert_eq!((length::stats().loads, length::peek(&text)), (1, Some(text.len())));
        assert!(length::invalidate(&text).local().unwrap());
        assert_eq!((length::peek(&text), of_repeated::peek(text.len())), (None, None));
        overwrite(&text);
        assert_eq!(length(&text), 0);
    });
}

#[cached(key = IgnoreCase(name), tags = |rows| rows.iter().map(|row| format!("long.row:{row}:x")).collect::<Vec<_>>())]
fn rows(name: &str) -> Vec<usize> {
    (0..MAX_TAGS * name.len()).collect()
}

#[invalidates(tags = ["long.row:{row}"])]
fn save(row: &str) {}

#[test]
fn the_tag_of_case_variants_does_not_count_and_a_template_reaches_a_formatted_tag() {
    isolated_sync(|| {
        rows("a");
        assert!(rows::peek("a").is_some());
        save("999:x");
        assert_eq!(rows::peek("a"), None);
    });
}
