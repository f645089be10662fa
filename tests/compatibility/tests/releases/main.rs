//! Data that releases have stored. The samples never change: if a test cannot read one, the library is wrong.
#![allow(clippy::unwrap_used, reason = "a test that panics fails")]

mod contents;
mod coverage;
mod disk;
mod entities;
mod settings;
mod stored;
mod tiers;
mod without_terms;
