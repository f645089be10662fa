//! Arguments that may be a database connection in a transaction.
//!
//! | file | contains |
//! |---|---|
//! | `transaction.rs` | annotated functions with a connection that may be in a transaction |
//! | `connection_types.rs` | recognises the connections of databases by the names of their types |
//! | `undecided.rs` | arguments that cannot tell whether they are in a transaction, and the fix for each kind |
//! | `reports.rs` | reports problems with connections to the current runtime |
//! | `autocommit.rs` | asks a shared connection for `is_autocommit`, without a dependency on its crate |

pub mod autocommit;
pub(super) mod connection_types;
pub(super) mod reports;
pub(super) mod transaction;
pub(super) mod undecided;
