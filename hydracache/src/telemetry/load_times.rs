//! The times since the last export. The libraries want each value, and the caches keep a histogram.

use std::collections::HashMap;

use hydracache_runtime::insight::LoadTimes;

/// What was passed on before: the count in each part of the histogram of a function or a cache.
#[derive(Debug, Default)]
pub(super) struct Exported(HashMap<(String, String), Vec<u64>>);

impl Exported {
    /// Calls `record` with the cache, the function, a time in seconds and how many new loads or writes took
    /// about that long. The time is off by at most an eighth.
    pub(super) fn new_times(&mut self, all: Vec<LoadTimes>, mut record: impl FnMut(&str, &str, f64, u64)) {
        for LoadTimes { cache, function, times } in all {
            let before =
                self.0.entry((cache.clone(), function.clone())).or_insert_with(|| vec![0; times.len()]);
            for ((seconds, count), before) in times.into_iter().zip(before) {
                if count > *before {
                    record(&cache, &function, seconds, count - *before);
                }
                *before = count;
            }
        }
    }
}
