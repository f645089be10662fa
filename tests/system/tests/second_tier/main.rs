//! A value in a second tier is a whole entry. Most tests run on the disk and on a real Redis.
//!
//! A new cache with the same tier stands for a new process. `shop/` has two real releases of one program.
#![allow(clippy::unwrap_used, reason = "a test that panics fails")]

mod advice;
mod ages;
mod builds;
mod cancelled_writes;
mod dependencies;
mod entities;
mod erasure;
mod late_waiters;
mod named_caches;
mod outages;
mod owners;
mod pools;
mod reads;
mod refreshes;
mod releases;
mod secrets;
mod settings;
mod support;
mod unknown_rows;
mod writes;
