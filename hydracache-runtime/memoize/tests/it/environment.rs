//! The environment variables. Each case runs this program again, because they are read only once.

use std::cell::Cell;
use std::env;

use hydracache_memoize::memoize;

const EXPECTED_RUNS: &str = "MEMOIZE_EXPECTED_RUNS";

#[memoize(skip(runs))]
fn fibonacci(n: u32, runs: &Cell<u32>) -> u32 {
    runs.set(runs.get() + 1);
    if n < 2 { n } else { fibonacci(n - 1, runs) + fibonacci(n - 2, runs) }
}

#[test]
fn variables_decide_how_often_the_body_runs() {
    if let Ok(expected) = env::var(EXPECTED_RUNS) {
        let runs = Cell::new(0);
        assert_eq!([fibonacci(20, &runs), fibonacci(20, &runs)], [6_765; 2]);
        return assert_eq!(runs.get().to_string(), expected);
    }
    // There are 21 states and 19 hits.
    let audited = if cfg!(debug_assertions) { 21 + 19 } else { 21 };
    for (variable, values, runs) in [
        ("HYDRACACHE_ENABLED", ["", "True", "'on'"], 21),
        ("HYDRACACHE_ENABLED", ["false", "0\r", "flase"], 2 * 21),
        ("HYDRACACHE_AUDIT", ["test", " \"TEST\"", "test-hits"], audited),
        ("HYDRACACHE_AUDIT", ["", "off", "1%"], 21),
    ] {
        for value in values {
            let output = test_tools::child::this_program()
                .arg("environment::")
                .env(variable, value)
                .env(EXPECTED_RUNS, runs.to_string())
                .output()
                .unwrap();
            let report = String::from_utf8_lossy(&output.stdout);
            assert!(report.contains("ok. 1 passed"), "{variable}={value}: {report}");
        }
    }
}
