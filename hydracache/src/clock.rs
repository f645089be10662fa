//! The source of time of a cache. Tests use `testing::ManualClock` or `testing::TokioClock`, of the
//! `test-util` feature.

pub use hydracache_runtime::{Alarm, Clock, SystemClock};
