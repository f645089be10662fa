//! The HTTP endpoints for operators.

#![allow(clippy::unwrap_used, reason = "a test may unwrap")]

mod access;
mod actix;
mod advice;
mod blame;
mod catch_up;
mod client;
mod elsewhere;
mod events;
mod explain;
mod explained_history;
mod limits;
mod links;
mod memoized;
mod metrics;
mod nested_and_audit;
#[cfg(feature = "browser")]
mod page;
mod reasons;
mod reloads;
mod routes;
mod samples;
mod savings;
mod server;
mod strangers;
mod trace;
mod warnings;
mod weather;
mod writes;
