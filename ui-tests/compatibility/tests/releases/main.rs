//! Programs and data of earlier releases. These files are frozen: if one fails, the library is wrong. Add, but do not change.
#![allow(clippy::unwrap_used, reason = "a test that panics fails")]
#![allow(deprecated, unused_imports, reason = "the programs were written before")]

mod contents;
mod coverage;
mod disk;
mod entities;
mod program_of_1ec29d25;
mod program_of_ef48b14;
mod program_of_f0551b1;
mod program_of_f41efbd;
mod stored;
mod tiers;
mod without_terms;
