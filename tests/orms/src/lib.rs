//! More ways to query the tables of the `lending` and `garden` services, for the `sent_sql` test.
//!
//! They are not part of those services, because each planted mistake would compile them again.

#![allow(missing_docs, reason = "only one test uses these functions")]

mod unseen;
pub mod with_diesel;
pub mod with_sea_orm;
