//! Diesel and SeaORM. `tests/orms` in the workspace compares the same rules with the real libraries.

mod migrations;
mod reports;
mod tables;
