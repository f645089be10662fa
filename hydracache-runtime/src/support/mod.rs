//! What the other crates of HydraCache need from this one. Not part of the public API.

pub mod bus;
pub mod db;
