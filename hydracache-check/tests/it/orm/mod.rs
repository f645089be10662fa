//! Diesel and SeaORM. `tests/orms` in the workspace compares the same rules with the real libraries.

mod bindings;
mod generic;
mod migrations;
mod reports;
mod tables;
