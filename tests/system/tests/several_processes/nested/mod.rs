//! Cached functions in three levels, whose values come from Redis or from the owner of a key.
//!
//! `pages.rs` has the functions, `counter.rs` their source, and `race.rs` the staleness checker.
//! `lists.rs` has functions with many dependencies.

mod audit;
mod counter;
mod in_cluster;
mod lists;
mod on_redis;
mod pages;
mod race;
