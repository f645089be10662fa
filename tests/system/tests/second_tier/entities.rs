//! The record of a list has the tags of its entities.

use hydracache::prelude::*;
use serde::{Deserialize, Serialize};

use crate::support::{load, on, on_both};

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "member", collection = "members", tags = ["club:{club}"])]
struct Member {
    #[hydracache(id)]
    id: u64,
    club: u8,
}

fn rows(count: u64) -> Vec<Member> {
    (0..count).map(|id| Member { id, club: 3 }).collect()
}

#[cached]
fn members() -> Vec<Member> {
    load().unwrap();
    rows(5_000)
}

#[test]
fn a_long_list_is_shared_until_one_of_its_rows_is_written() {
    on_both(async |shared| {
        for (tag, loads) in [("other", 1), ("member:4999", 2), ("members", 3)] {
            let writer = shared.process();
            on(&writer, async { writer.default_cache().invalidate_tag(tag).await }).await.unwrap();
            for _ in 0..2 {
                assert_eq!(
                    (shared.run(async { members().len() }).await, shared.loads()),
                    (5_000, loads),
                    "{tag}"
                );
            }
        }
    });
}
