//! A forum: free functions with their SQL inline, and tags from derived entities.
#![allow(missing_docs, reason = "each function is one query")]

pub mod boards;
pub mod posts;
pub mod topics;
pub mod users;
