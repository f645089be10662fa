//! Tests that plant a bug or look at waiting threads. All others are in `tests/it`.

mod single_flight;
mod stress;
