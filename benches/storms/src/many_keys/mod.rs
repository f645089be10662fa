//! Zipf traffic over thousands of keys meets a source with a pool and a queue, beside moka and no cache.
//!
//! - `cell`: the situations and the forms.
//! - `simulation`: what happens in one cell.
//! - `rules`: what must hold in each cell.

pub(crate) mod cell;
mod rules;
pub(crate) mod simulation;

pub(crate) use rules::judge;
