//! Arguments that may be a database connection in a transaction.
//!
//! | file | contains |
//! |---|---|
//! | `transaction.rs` | annotated functions with a connection that may be in a transaction |
//! | `connection_types.rs` | recognises the connections of databases by the names of their types |
//! | `autocommit.rs` | asks a shared connection for `is_autocommit`, without a dependency on its crate |

pub mod autocommit;
pub(super) mod connection_types;
pub(super) mod transaction;
