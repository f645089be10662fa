//! HydraCache while it tracks nested calls, and while it audits its hits.

use std::hint::black_box;

use hydracache::cached;

use super::ours::{hit, miss, user};
use crate::contestant::ContestantSpec;
use crate::workload::{Failure, Record, load};

/// The hits in the loader of [`PAGE`].
pub(crate) const PARTS: u64 = 50;

pub(crate) const PAGE: &str = "a miss whose loader has 50 hits";
pub(crate) const AUDITED: &str = "a hit, with one of 1,000 audited";

pub(crate) const ALL: &[ContestantSpec] = &[
    ContestantSpec {
        name: "a hit of a value with dependencies",
        make: |name, entries| hit(name, entries, outer),
    },
    ContestantSpec { name: AUDITED, make: |name, entries| hit(name, entries, audited) },
    ContestantSpec {
        name: PAGE,
        make: |name, _| {
            hit(name, PARTS, user);
            miss(name, page)
        },
    },
];

#[cached(crate = ::hydracache, name = "users.out", key = "user:{id}", tags = ["users", "user:{id}"])]
async fn outer(id: u64) -> Result<Record, Failure> {
    user(id).await
}

#[cached(
    crate = ::hydracache, name = "users.aud", key = "user:{id}", cache = "audited", tags = ["users", "user:{id}"]
)]
async fn audited(id: u64) -> Result<Record, Failure> {
    // Not counted as a load: the audit runs it on a hit.
    Ok(Record::of(id))
}

#[cached(crate = ::hydracache, name = "users.pag", key = "user:{id}", cache = "misses")]
async fn page(id: u64) -> Result<Record, Failure> {
    for part in 0..PARTS {
        black_box(&user(part).await);
    }
    Ok(load(id))
}
