//! A release changes a function.

use crate::support::{Shared, on_both};

const SEED: u64 = 0x9E37_79B9_7F4A_7C15;

/// Release 2 asks more of their values.
const STRICTER: [&str; 6] = ["tag", "tag_of_value", "default_tag", "dependent", "when", "entity"];

/// The changes after which a key stands for other arguments.
const OTHER_KEYS: [&str; 2] = ["key", "swapped"];

fn numbers(printed: &str) -> Vec<u64> {
    printed.trim_matches(['[', ']']).split(", ").map(|one| one.parse().unwrap()).collect()
}

/// Runs tasks of `shop/tasks.rs`.
pub(crate) fn tasks(shared: &Shared, release: u8, source: u64, tasks: &str) -> Vec<u64> {
    numbers(&run_with(shared, release, source, Some(tasks)))
}

fn with_callers(functions: &[&str]) -> String {
    functions.iter().map(|name| format!("caller_of_{name} {name}")).collect::<Vec<_>>().join(" ")
}

/// The sources of: a caller of a new version, a caller of a new body, a new body, one with a stated version,
/// one with another format, a function with a lower `ttl`, and its caller.
pub(crate) fn run(shared: &Shared, release: u8, source: u64) -> String {
    run_with(shared, release, source, None)
}

fn run_with(shared: &Shared, release: u8, source: u64, tasks: Option<&str>) -> String {
    run_as(shared, release, source, tasks, false)
}

/// Unless it `has_defaults`, the program keeps its values across builds.
pub(crate) fn run_as(
    shared: &Shared,
    release: u8,
    source: u64,
    tasks: Option<&str>,
    has_defaults: bool,
) -> String {
    let program = if release == 1 { env!("CARGO_BIN_EXE_shop-1") } else { env!("CARGO_BIN_EXE_shop-2") };
    let output = test_tools::child::command(program)
        .envs(tasks.map(|tasks| ("SHOP_TASKS", tasks)))
        .envs(has_defaults.then_some(("SHOP_DEFAULTS", "1")))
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
    on_both(async |shared| {
        let mut before: Option<(u8, Vec<u64>)> = None;
        for number in 1..=16 {
            let release = if SEED >> number & 1 == 0 { 1 } else { 2 };
            // The last digit of a source tells its release.
            let printed = run(&shared, release, 10 * number + u64::from(release));
            let sources = numbers(&printed);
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

#[test]
fn a_new_tag_or_another_key_ends_stored_values_and_those_of_callers() {
    let (stricter, other_keys) = (with_callers(&STRICTER), with_callers(&OTHER_KEYS));
    on_both(async |shared| {
        for (release, source, expected) in [(1, 11, 11), (1, 21, 11), (2, 32, 32), (2, 42, 32)] {
            assert_eq!(tasks(&shared, release, source, &format!("{stricter} {other_keys}")), [expected; 16]);
        }
        assert!(!tasks(&shared, 1, 51, &stricter).contains(&51), "further tags do no harm");
        assert_eq!(tasks(&shared, 1, 51, &other_keys), [51; 4]);
    });
}

#[test]
fn a_new_collection_ends_the_caller_of_an_empty_list() {
    on_both(async |shared| {
        for (release, source, expected) in [(1, 11, 11), (1, 21, 11), (2, 32, 32), (2, 42, 32)] {
            assert_eq!(tasks(&shared, release, source, "caller_of_empty_list"), [expected]);
        }
    });
}

#[test]
fn removing_only_ends_the_stored_value_of_a_caller_and_adding_it_does_not() {
    on_both(async |shared| {
        for (release, source, expected) in [(1, 11, 11), (2, 22, 22), (2, 32, 22), (1, 41, 22)] {
            assert_eq!(tasks(&shared, release, source, "caller_of_claim"), [expected]);
        }
    });
}

#[test]
fn a_value_that_the_reader_would_not_store_is_a_miss() {
    on_both(async |shared| {
        assert_eq!(tasks(&shared, 1, 11, "unless none"), [11, 1]);
        assert_eq!(tasks(&shared, 2, 22, "find_unless find_none unless none"), [0, 0, 22, 22]);
        assert_eq!(tasks(&shared, 2, 32, "find_unless find_none unless none"), [22; 4]);
    });
}

#[test]
fn a_moved_type_keeps_its_values_until_they_are_invalidated() {
    on_both(async |shared| {
        assert_eq!(tasks(&shared, 1, 11, "moved"), [11]);
        assert_eq!(tasks(&shared, 2, 22, "moved"), [11]);
        assert_eq!(tasks(&shared, 2, 22, "find_moved"), [11]);
        shared.process().default_cache().flush().await.unwrap();
        assert_eq!(tasks(&shared, 2, 32, "moved"), [32]);
        assert_eq!(tasks(&shared, 1, 41, "moved"), [32]);
    });
}

#[test]
fn an_error_that_stale_if_rejects_removes_the_value_of_a_moved_type() {
    on_both(async |shared| {
        for (release, source, expected) in [(1, 11, 11), (2, 0, 11), (2, 1, 1), (2, 0, 0)] {
            assert_eq!(tasks(&shared, release, source, "revocable"), [expected]);
        }
    });
}

#[test]
fn an_invalidation_reaches_the_release_that_has_a_type_argument_in_another_module() {
    on_both(async |shared| {
        for (source, reader, writer) in [(10, 1, 2), (20, 2, 1), (30, 1, 2)] {
            assert_eq!(tasks(&shared, reader, source, "caller_of_generic generic"), [source; 2]);
            assert_eq!(tasks(&shared, writer, 0, "caller_of_generic invalidate_generic"), [source, 0]);
        }
        tasks(&shared, 1, 40, "caller_of_generic");
        assert_eq!(
            tasks(&shared, 2, 50, "caller_of_generic refresh_generic caller_of_generic"),
            [40, 50, 50]
        );
        assert_eq!(tasks(&shared, 2, 60, "generic"), [50], "a refresh is shared");
        assert_eq!(tasks(&shared, 1, 70, "generic"), [70]);
    });
}

#[test]
fn in_a_random_history_of_changed_attributes_a_run_loads_exactly_what_it_would_not_have_stored() {
    // The entity has another path in each release, and so two records.
    let functions = [&STRICTER[..5], &OTHER_KEYS, &["unless", "harmless", "moved"]].concat();
    on_both(async |shared| {
        let mut stored = std::collections::HashMap::new();
        for number in 1..=24 {
            let random = SEED.wrapping_mul(number).rotate_left(29).wrapping_mul(SEED) >> 32;
            let release = if random & 1 == 0 { 1 } else { 2 };
            let source = 10 * number + u64::from(release);
            if number % 6 == 0 {
                shared.process().default_cache().flush().await.unwrap();
                stored.clear();
            }
            let called: Vec<_> =
                (1..).zip(&functions).filter(|(bit, _)| random >> bit & 3 != 0).map(|it| *it.1).collect();
            for (name, got) in called.iter().zip(tasks(&shared, release, source, &called.join(" "))) {
                let expected = stored.entry(*name).or_insert(source);
                let is_stricter = release == 2 && (STRICTER.contains(name) || *name == "unless");
                if *expected % 10 != source % 10 && (is_stricter || OTHER_KEYS.contains(name)) {
                    *expected = source;
                }
                assert_eq!(got, *expected, "`{name}` in run {number}");
            }
        }
    });
}
