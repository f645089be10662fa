//! Builds and runs test programs, for the test command and for the soak.

mod count;
mod progress;
mod tee;

pub(crate) use count::Results;
pub(crate) use progress::{TestProgram, build};
pub(crate) use tee::run_tests;
