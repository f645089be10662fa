//! The servers that all tests share, and what it means if one is missing. `cargo xtask test` starts them.

use std::collections::BTreeSet;
use std::io::Write as _;
use std::sync::Mutex;
use std::{env, io, thread};

/// Where a test fails without its server, instead of being skipped.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Required {
    /// Under `cargo xtask test`, which sets `HYDRACACHE_TEST_SERVERS=required`, and in CI.
    ByXtask,
    /// Only in CI, which sets `HYDRACACHE_TEST_ALL_SERVERS`. A developer may be unable to get this one.
    InCi,
}

/// Fails if the missing server or program is required. Otherwise says that the current test lacks it.
#[track_caller]
pub fn missing(what: &str, required: Required) {
    static REPORTED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

    let in_ci = env::var_os("HYDRACACHE_TEST_ALL_SERVERS").is_some();
    let under_xtask = env::var("HYDRACACHE_TEST_SERVERS").is_ok_and(|word| word == "required");
    let is_required = in_ci || (under_xtask && required == Required::ByXtask);
    let fix =
        if required == Required::ByXtask { "`cargo xtask test` provides it" } else { "see CONTRIBUTING.md" };
    assert!(!is_required, "this test needs {what}; {fix}");

    let test = thread::current().name().unwrap_or("a test").to_owned();
    let line = format!("skipped: {test} lacks {what}; {fix}\n");
    if REPORTED.lock().unwrap().insert(line.clone()) {
        // The harness would capture `eprintln!`, and show it only after a failure.
        io::stderr().write_all(line.as_bytes()).unwrap();
    }
}

/// The address of a server, from an environment variable. `None` means that the test is skipped.
#[track_caller]
pub fn server(variable: &str) -> Option<String> {
    let address = env::var(variable).ok().filter(|address| !address.is_empty());
    if address.is_none() {
        let is_in_debian = !matches!(
            variable,
            "HYDRACACHE_TEST_MYSQL" | "HYDRACACHE_TEST_REDIS_6" | "HYDRACACHE_TEST_VALKEY"
        );
        missing(variable, if is_in_debian { Required::ByXtask } else { Required::InCi });
    }
    address
}

/// The URL of the shared Redis.
pub fn redis() -> Option<String> {
    server("HYDRACACHE_TEST_REDIS")
}

/// The URL of the shared PostgreSQL.
pub fn postgres() -> Option<String> {
    server("HYDRACACHE_TEST_POSTGRES")
}
