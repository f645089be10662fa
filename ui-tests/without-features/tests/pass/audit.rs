#![deny(warnings)]

use std::process::{Command, Output};

use hydracache::audit::Audit;
use hydracache::{HydraCache, Runtime, cached};

const FIX: &str = "enable the `audit` feature of `hydracache`";

/// Only the closure of `audit_by` uses this function.
fn last_digit(number: u64) -> u64 {
    number % 10
}

#[cached(audit_by = |number| last_digit(*number))]
fn double(number: u64) -> u64 {
    2 * number
}

/// Runs this program with `HYDRACACHE_AUDIT`. Returns whether it has succeeded, and its stderr.
fn run(case: &str, audit: &str) -> (bool, String) {
    let mut child = Command::new(std::env::current_exe().unwrap());
    let Output { status, stderr, .. } = child.arg(case).env("HYDRACACHE_AUDIT", audit).output().unwrap();
    (status.success(), String::from_utf8(stderr).unwrap())
}

fn main() {
    match std::env::args().nth(1).as_deref() {
        Some("attribute") => assert_eq!(double(1), 2),
        Some("installed") => drop(Runtime::builder().install()),
        Some("manual") => drop([HydraCache::local().build(), HydraCache::local().build()]),
        Some("builder") => drop(HydraCache::local().audit(Audit::test()).build()),
        Some("off") => drop(HydraCache::local().audit(Audit::off()).build()),
        Some(_) => {
            let problems = Runtime::current().problems();
            assert!(problems.iter().any(|problem| problem.contains(FIX)), "{problems:?}");
        }
        None => check(),
    }
}

fn check() {
    for case in ["attribute", "installed", "manual"] {
        for audit in ["test", "test-hits", "dry-run"] {
            let (is_ok, stderr) = run(case, audit);
            assert!(!is_ok && stderr.contains(FIX), "{case} with {audit}: {stderr}");
        }
        let (is_ok, stderr) = run(case, "1%");
        assert!(is_ok && stderr.matches(FIX).count() == 1, "{case}: {stderr}");
        assert_eq!(run(case, "off"), (true, String::new()));
    }
    assert!(run("problems", "1%").0);
    assert!(!run("builder", "off").0);
    assert_eq!(run("off", "test"), (true, String::new()), "the builder wins over the environment");
}
