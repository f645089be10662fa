//! A program that logs with `log`, and has no subscriber of `tracing`.

use std::sync::Mutex;

use hydracache::prelude::*;
use log::{LevelFilter, Log, Metadata, Record, set_logger, set_max_level};

use crate::in_own_process;

struct Lines(Mutex<Vec<String>>);

impl Log for Lines {
    fn enabled(&self, _: &Metadata<'_>) -> bool {
        true
    }

    fn log(&self, record: &Record<'_>) {
        self.0.lock().unwrap().push(record.args().to_string());
    }

    fn flush(&self) {}
}

#[test]
fn a_warning_reaches_the_logger() {
    #[cached(ttl = std::time::Duration::from_secs(u64::MAX))]
    fn endless() {}

    static LINES: Lines = Lines(Mutex::new(Vec::new()));
    in_own_process("logger::a_warning_reaches_the_logger", &[], || {
        set_logger(&LINES).unwrap();
        set_max_level(LevelFilter::Warn);
        endless();
        let lines = LINES.0.lock().unwrap();
        assert!(lines.iter().any(|line| line.contains("292 years")), "{lines:?}");
    });
}
