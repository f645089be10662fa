//! What the other crates of HydraCache need from this one. Not part of the public API.
//!
//! `bus.rs` is for the buses and tiers of `hydracache-cluster`, and `db/` is for `hydracache-db`.

#[doc(hidden)]
pub mod bus;
#[doc(hidden)]
pub mod db;
