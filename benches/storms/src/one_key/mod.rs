//! 200 callers ask for one key, beside moka.
//!
//! - `cell`: the storms, the crowds and the forms.
//! - `simulation`: what happens in one cell.
//! - `rules`: what must hold in each cell.

pub(crate) mod cell;
mod rules;
pub(crate) mod simulation;

pub(crate) use rules::judge;
