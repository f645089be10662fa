//! Finds mistakes in the attributes of a program, and writes that miss a function.
//!
//! | file | finds |
//! |---|---|
//! | `mistakes.rs` | mistakes in the options of one attribute |
//! | `tags.rs` | tags that are invalidated although nothing carries them |
//! | `claims.rs` | tags in `only` that no write invalidates |
//! | `entity_checks/` | writes of an entity that reach too little, or too much |
//! | `test_failure.rs` | which of these mistakes fail a `#[hydracache::test]` |

pub(super) mod claims;
pub(super) mod entity_checks;
pub(crate) mod mistakes;
pub(crate) mod tags;
pub(crate) mod test_failure;
