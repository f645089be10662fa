//! What the other crates of HydraCache need from this one. Not part of the public API.

#[doc(hidden)]
pub mod bus;
#[doc(hidden)]
pub mod db;
