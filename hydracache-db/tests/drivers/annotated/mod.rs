//! The attributes on functions that take a connection of a driver.

mod behind_generics;
mod dropped_transaction;
mod in_db_transaction;
mod locked_updates;
mod on_diesel;
mod on_diesel_async;
mod on_sqlx;
mod pipelined;
mod receivers;
mod wrapped_transaction;
