//! Every way into a cached call keeps every promise. Public API only; no database server.
//!
//! `table.rs` runs each rule of `rules.rs` for each entrance, outcome and place. A new promise is one
//! function in `rules.rs` or `loaders.rs`, and one line in `table.rs`. A new way to call the cache is one
//! item of `ENTRANCES`, which the random histories use too.
//!
//! `writers.rs` does the same for each way to write, and `write_rules.rs` has the promises of single ones.
//!
//! `PROMISES_CELL="read_back/bulk"` runs only the cells whose name contains this text.
#![allow(clippy::unwrap_used, reason = "a test may unwrap")]

mod bulk_histories;
mod computed_times;
mod cycles;
mod distant_redis;
mod entity_histories;
mod entrances;
mod executors;
mod histories;
mod lifetimes;
mod loaders;
mod parent_lists;
mod places;
mod pools;
mod recursion;
mod rules;
mod send;
mod support;
mod table;
mod waiting;
mod watched_bus;
mod world;
mod wrapped_executor;
mod write_rules;
mod writers;
mod writes;
