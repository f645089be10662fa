//! A release changes a function.

use std::process::Command;

use crate::support::{Shared, on_both};

/// The sources of: a caller of a new version, a caller of a new body, a new body, one with a stated version, one with
/// another format, a function with a lower `ttl`, and its caller.
fn run(shared: &Shared, release: u8, source: u64) -> String {
    run_with(shared, release, source, None)
}

fn run_with(shared: &Shared, release: u8, source: u64, stock: Option<&str>) -> String {
    let program = if release == 1 { env!("CARGO_BIN_EXE_shop-1") } else { env!("CARGO_BIN_EXE_shop-2") };
    let output = Command::new(program)
        .envs(stock.map(|task| ("SHOP_STOCK", task)))
        .args(&shared.place)
        .arg(source.to_string())
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn a_value_is_used_only_by_the_code_that_would_make_it() {
    on_both(async |shared| {
        assert_eq!(run(&shared, 1, 10), "[10, 10, 10, 10, 10, 10, 10]");
        assert_eq!(run(&shared, 1, 20), "[10, 10, 10, 10, 10, 10, 10]");
        assert_eq!(run(&shared, 2, 30), "[30, 30, 30, 10, 10, 30, 30]");
        assert!(run(&shared, 2, 40).starts_with("[30, 30, 30, 10, 10, "));
        // A rollback finds the value of its own version again, but not that of its own body.
        assert!(run(&shared, 1, 50).starts_with("[10, 50, 50, 10, 10, "));
    });
}

#[test]
fn in_a_random_history_of_deploys_and_rollbacks_no_run_gets_a_value_of_the_other_release() {
    const SEED: u64 = 0x9E37_79B9_7F4A_7C15;
    on_both(async |shared| {
        let mut before: Option<(u8, Vec<u64>)> = None;
        for number in 1..=16 {
            let release = if SEED >> number & 1 == 0 { 1 } else { 2 };
            // The last digit of a source tells its release.
            let printed = run(&shared, release, 10 * number + u64::from(release));
            let sources: Vec<u64> =
                printed.trim_matches(['[', ']']).split(", ").map(|one| one.parse().unwrap()).collect();
            assert!(
                sources[..3].iter().all(|source| source % 10 == u64::from(release)),
                "run {number}: {printed}"
            );
            if let Some((earlier, theirs)) = before {
                let unchanged = if earlier == release { 0..5 } else { 3..5 };
                assert_eq!(sources[unchanged.clone()], theirs[unchanged], "run {number} has loaded again");
            }
            before = Some((release, sources));
        }
    });
}

#[test]
fn invalidations_pass_between_builds_with_and_without_serde_for_a_type() {
    on_both(async |shared| {
        for (source, reader, writer) in [(10, 1, 2), (20, 2, 1), (30, 1, 2)] {
            assert_eq!(run_with(&shared, reader, source, Some("read")), source.to_string());
            assert_eq!(run_with(&shared, reader, 0, Some("read")), source.to_string(), "the value is stored");
            run_with(&shared, writer, 0, Some("write"));
        }
    });
}
