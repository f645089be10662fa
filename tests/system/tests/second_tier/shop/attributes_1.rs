//! Release 1 of functions whose bodies and versions stay the same.

use hydracache::{HydraCacheEntity, cached};
use serde::{Deserialize, Serialize};

pub(crate) use self::models::Answer;

mod models {
    #[derive(Debug, Clone, serde::Serialize, serde::Deserialize)]
    pub(crate) struct Answer(pub(crate) u64);
}

#[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "member")]
pub(crate) struct Member {
    #[hydracache(id)]
    id: u8,
    pub(crate) source: u64,
}

#[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "team")]
pub(crate) struct Team(#[hydracache(id)] u8);

#[cached(name = "teams", version = 1, tags = ["league"])]
pub(crate) fn teams() -> Vec<Team> {
    Vec::new()
}

#[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "seat")]
pub(crate) struct Seat(#[hydracache(id)] pub(crate) u64);

#[cached(name = "seats", version = 1, skip(source), only = [])]
pub(crate) fn seats(source: u64) -> Vec<Seat> {
    vec![Seat(source)]
}

#[cached(name = "when", version = 1, skip(source))]
pub(crate) fn when(id: u8, source: u64) -> u64 {
    source
}

#[cached(name = "tag", version = 1, skip(source))]
pub(crate) fn tag(id: u8, source: u64) -> u64 {
    source
}

#[cached(name = "tag_of_value", version = 1, skip(source))]
pub(crate) fn tag_of_value(id: u8, source: u64) -> u64 {
    source
}

#[cached(name = "entity", version = 1, skip(source))]
pub(crate) fn entity(id: u8, source: u64) -> Member {
    Member { id, source }
}

#[cached(name = "dependent", version = 1, skip(source), independent)]
pub(crate) fn dependent(id: u8, source: u64) -> u64 {
    source
}

#[cached(name = "key", version = 1, skip(source), key = id)]
pub(crate) fn key(id: u8, source: u64) -> u64 {
    source
}

#[cached(name = "swapped", version = 1, skip(source))]
pub(crate) fn swapped(to: u8, from: u8, source: u64) -> u64 {
    source
}

#[cached(name = "unless", version = 1, skip(source))]
pub(crate) fn unless(id: u8, source: u64) -> u64 {
    source
}

#[cached(name = "none", version = 1, skip(source), none = "cache")]
pub(crate) fn none(id: u8, source: u64) -> Option<u64> {
    (source % 10 != 1).then_some(source)
}

#[cached(name = "harmless", version = 1, skip(source))]
pub(crate) fn harmless(id: u8, source: u64) -> u64 {
    source
}

pub(crate) mod module {
    #[hydracache::cached(name = "default_tag", version = 1, skip(source))]
    pub(crate) fn default_tag(id: u8, source: u64) -> u64 {
        source
    }
}
