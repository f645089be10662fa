//! A write that cannot know its row invalidates all that its tag could name, and nothing else.

use hydracache::CacheOptions;
use hydracache::prelude::*;

use crate::support::{cache, load, on, on_both, until};

#[cached(tags = ["desk:{id}"])]
async fn desk(id: u64) -> u64 {
    load().unwrap()
}

#[cached(tags = |_| [Tag::entity("desk", "a:b")])]
async fn by_closure() -> u64 {
    load().unwrap()
}

#[cached(memory_only, tags = |_| [Tag::entity("desk", 3)])]
async fn in_memory() -> u64 {
    load().unwrap()
}

#[cached]
async fn office() -> u64 {
    desk(2).await.min(in_memory().await)
}

async fn manual() -> u64 {
    cache()
        .get_or_insert_with("manual", CacheOptions::new().tag("desk:4"), || async { load().unwrap() })
        .await
        .unwrap()
}

#[cached(tags = ["desks_of:{id}"])]
async fn other(id: u64) -> u64 {
    load().unwrap()
}

#[cached]
async fn untagged() -> u64 {
    load().unwrap()
}

/// The last two do not depend on a desk.
async fn read() -> [u64; 6] {
    [desk(1).await, by_closure().await, office().await, manual().await, other(1).await, untagged().await]
}

#[invalidates(tags = ["desk:{result}"], new_row = false)]
async fn edit() -> Result<u64, &'static str> {
    Err("no such desk")
}

/// What a new process reads after another has written version 2.
fn check(write: impl AsyncFn(), expected: [u64; 6]) {
    on_both(async |shared| {
        assert_eq!(shared.run(read()).await, [1; 6]);
        shared.set(2);
        assert_eq!(shared.run(read()).await, [1; 6], "all are in the tier");
        shared.run(write()).await;
        assert_eq!(shared.run(read()).await, expected);
    });
}

#[test]
fn an_error_invalidates_the_records_whose_tags_have_the_same_start() {
    check(async || _ = edit().await, [2, 2, 2, 2, 1, 1]);
}

#[test]
fn so_does_a_target_that_cannot_be_evaluated_again() {
    #[invalidates(tags = ["desk:{id}"])]
    fn next(id: &mut u64) -> &u64 {
        *id += 1;
        id
    }
    check(async || _ = next(&mut 0), [2, 2, 2, 2, 1, 1]);
}

#[test]
fn a_computed_tag_invalidates_all_records() {
    #[invalidates(tags = [Tag::entity("desk", result)], new_row = false)]
    async fn computed() -> Result<u64, &'static str> {
        Err("no such desk")
    }
    check(async || _ = computed().await, [2; 6]);
}

/// The clock stands still, so only a report of Redis can end a copy.
#[test]
fn a_running_process_drops_only_those_copies() {
    on_both(async |shared| {
        if shared.is_disk() {
            return;
        }
        let reader = shared.process();
        on(&reader, async { [by_closure().await, other(1).await, untagged().await] }).await;
        let cached = || reader.sync_scope(|| [by_closure::peek(), other::peek(1), untagged::peek()]);
        assert_eq!(cached(), [Some(1); 3]);
        assert!(shared.run(edit()).await.is_err());
        until(async || cached()[0].is_none()).await;
        assert_eq!(cached(), [None, Some(1), Some(1)]);
    });
}
