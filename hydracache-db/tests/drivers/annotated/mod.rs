//! The attributes on functions that take a connection of a driver.

mod on_diesel;
mod on_diesel_async;
mod on_sqlx;
