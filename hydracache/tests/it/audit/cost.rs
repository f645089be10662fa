//! The instructions of an audited hit in a build without optimisation, as tests usually are.

use std::process::Command;

use hydracache::audit::Audit;
use hydracache::cached;
use serde::{Deserialize, Serialize};

use super::production::audited;

/// For the child process: `debug` or `plain`, and the number of calls.
const CASE: &str = "HYDRACACHE_TEST_AUDITED_HITS";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Printable {
    id: u64,
    name: String,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Plain {
    id: u64,
    name: String,
}

#[cached]
fn printable() -> Vec<Printable> {
    (0..100).map(|id| Printable { id, name: format!("user {id}") }).collect()
}

#[cached]
fn plain() -> Vec<Plain> {
    (0..100).map(|id| Plain { id, name: format!("user {id}") }).collect()
}

#[test]
#[ignore = "only in the soak"]
fn debug_at_most_quadruples_the_instructions_of_an_audited_hit() {
    if let Ok(case) = std::env::var(CASE) {
        return call(&case);
    }
    let of_hit = |kind: &str| (instructions(&format!("{kind} 23")) - instructions(&format!("{kind} 3"))) / 20;
    let (without, with) = (of_hit("plain"), of_hit("debug"));
    println!("{without} instructions without `Debug`, {with} with it");
    assert!(with <= 4 * without);
}

fn call(case: &str) {
    let (kind, calls) = case.split_once(' ').unwrap();
    audited(Audit::test()).0.sync_scope(|| {
        for _ in 0..calls.parse().unwrap() {
            let rows = if kind == "debug" { printable().len() } else { plain().len() };
            assert_eq!(rows, 100);
        }
    });
}

/// Those of a whole process that runs only this test.
fn instructions(case: &str) -> u64 {
    let mut valgrind = Command::new("valgrind");
    valgrind.args(["--tool=callgrind", "--callgrind-out-file=/dev/null"]);
    valgrind.arg(std::env::current_exe().unwrap()).args(["--ignored", "instructions_of_an_audited_hit"]);
    let output = valgrind.env(CASE, case).output().expect("this test needs valgrind");
    let text = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{text}");
    text.lines().find_map(|line| line.split_once("Collected : ")?.1.parse().ok()).unwrap()
}
