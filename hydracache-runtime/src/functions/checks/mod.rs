//! Finds mistakes in the attributes of a program, and writes that miss a function.
//!
//! | file | finds |
//! |---|---|
//! | `mistakes.rs` | mistakes in the options of one attribute |
//! | `tags.rs` | tags that are invalidated although nothing carries them |
//! | `unwritten.rs` | tags of reads that no write invalidates: those in `only` (`promises.rs`), and `misspelled.rs` ones |
//! | `entity_checks/` | writes of an entity that reach too little, or too much |
//! | `test_failure.rs` | which of these mistakes fail a `#[hydracache::test]` |

pub(super) mod entity_checks;
mod misspelled;
pub(crate) mod mistakes;
mod promises;
mod suspect;
pub(crate) mod tags;
pub(crate) mod test_failure;
pub(super) mod unwritten;
