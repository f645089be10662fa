//! The source of time of a cache. Tests use `testing::ManualClock` of the feature `test-util`.

pub use hydracache_runtime::{Alarm, Clock, SystemClock};
