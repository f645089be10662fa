//! Writes disturb the reads of a warm cache, beside moka and no cache.
//!
//! - `cell`: the weathers and the caches.
//! - `service`: the reads and writes with each cache.
//! - `simulation`: what happens in one cell.
//! - `rules`: what must hold in each cell.

pub(crate) mod cell;
mod rules;
mod service;
pub(crate) mod simulation;

pub(crate) use rules::judge;
