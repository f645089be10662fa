//! What thread-local caches retain after the cache has removed it.

use crate::support::kept::{LIMIT, kept_by_an_ended_thread, kept_by_threads, kept_in_memory_only};

#[test]
fn all_threads_together_keep_a_sixteenth_of_the_capacity() {
    let kept = kept_by_threads();
    assert!(kept <= LIMIT, "{kept} values are kept, but at most {LIMIT} may be");
    assert!(kept > 0, "the hot caches were not used");
}

#[test]
fn a_thread_that_has_ended_keeps_nothing() {
    assert_eq!(kept_by_an_ended_thread(), 0);
}

#[test]
fn a_value_that_must_be_dropped_and_cannot_be_encoded_is_not_kept() {
    assert_eq!(kept_in_memory_only(), 0);
}
