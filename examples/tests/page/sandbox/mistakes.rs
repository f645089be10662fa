//! Documents that are wrong, false, too large or endless.

use super::{COURSE, PROGRAM, assert_contains, command, files, output};

/// The program gets one second of processor time, which other work on the machine does not use up.
#[track_caller]
fn assert_fails(document: &str, message: &str) {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, document).unwrap();
    let limited = ["-c", r#"ulimit -t 1 && exec "$0" run "$1""#, PROGRAM];
    assert_contains(&output(command("sh").args(limited).arg(file.path()), 1), message);
}

/// A document whose fourth line is `line`.
fn ending_with(line: &str) -> String {
    format!("name: Wrong\nsteps:\n  - {{ action: load-user, id: 42, repeat: 2 }}\n{line}\n")
}

#[track_caller]
fn assert_step_fails(fields: &str, message: &str) {
    assert_fails(&ending_with(&format!("  - {{ {fields} }}")), &format!("line 4: {message}"));
}

#[test]
fn a_mistake_names_its_line_and_what_was_meant() {
    assert_step_fails("action: raed, key: a", "unknown word `raed`; did you mean `read`?");
    assert_step_fails("action: read, kye: a", "unknown field `kye`; did you mean `key`?");
    assert_step_fails("action: read", "`read` needs one `key`");
    assert_step_fails("action: hang, key: a", "`hang` takes no `key`");
    assert_step_fails("action: advance, time: 5", "`5` is no duration");
    assert_step_fails("action: read, key: a, callers: many", "a whole number is needed");
    assert_step_fails("action: cut, node: main", "this `cut` needs `link: cluster`");
    assert_step_fails("action: count, metric: hist", "unknown metric `hist`; did you mean `hits`?");
    assert_step_fails("action: read, key: [a]", "a text is needed");
    assert_step_fails("action: read, key: a, key: b", "this field is there twice");
    assert_fails(&ending_with("  - hang"), "line 4: fields are needed");
    assert_fails(&ending_with("  - action: read\n   key: a"), "line 5: this line does not fit");
    assert_fails("{\n\t\"name\": \"JSON\",\n\t\"stepps\": []\n}", "line 3: unknown field `stepps`");
}

#[test]
fn the_probable_word_is_suggested() {
    assert_step_fails("action: HANG", "unknown word `HANG`; did you mean `hang`?");
    assert_step_fails("action: set, key: a", "unknown word `set`; did you mean `put`?");
    assert_fails(
        &ending_with("setup: { options: { TTL: 1s } }"),
        "line 4: unknown field `TTL`; did you mean `ttl`?",
    );
    assert_fails(&ending_with("assertions: [{ metric: hits, op: eqq, value: 1 }]"), "did you mean `eq`?");
    let comma = ending_with("setup: { rows: { price: $1,000 } }");
    assert_fails(&comma, "line 4: a value is missing here; if a text contains a comma, put it in quotes");
}

#[test]
fn a_mistake_in_a_block_is_blamed_on_its_own_line() {
    let setup = "setup:\n  load_time: 1s\n  options:\n    ttl: 0s";
    assert_fails(&ending_with(setup), "line 7: `ttl` must be above zero");
    let step = "  - action: read\n    key: a\n    node: x\nsetup: { nodes: [a, b] }";
    assert_fails(&ending_with(step), "line 6: unknown node `x`; use one of a, b");
}

#[test]
fn each_missing_brace_of_the_course_is_blamed_on_its_line() {
    let mut cases = 0;
    for file in files(COURSE).iter().filter(|file| !file.contains("golden")) {
        let text = std::fs::read_to_string(file).unwrap();
        for (at, _) in text.match_indices("}\n") {
            let line = text[..at].lines().count();
            let broken = format!("{}{}", &text[..at], &text[at + 1..]);
            assert_fails(&broken, &format!("line {line}: the `{{` in this line is never closed"));
            cases += 1;
        }
    }
    assert!(cases > 100, "{cases}");
}

#[test]
fn each_kind_of_assertion_can_fail() {
    let read = |expectation| format!("action: load-user, id: 42, {expectation}");
    assert_step_fails(&read("expected_value: Bob"), "expected “Bob”, but got “Ada”");
    assert_step_fails(&read("expected_value: Bob, background: true"), "expected “Bob”");
    assert_step_fails(&read("expected_source: loader"), "expected the answer from `loader`");
    assert_step_fails(&read("expected_missing: true"), "expected no value");
    assert_step_fails(&read("expected_error: fails"), "expected an error");
    let count = ending_with("assertions: [{ metric: cache-hits, op: gt, value: 1 }]");
    assert_fails(&count, "line 4: expected `cache-hits` > 1, but it is 1");
    let order = ending_with("timeline_assertions: [{ before: cache-hit, after: cache-load }]");
    assert_fails(&order, "line 4: expected `cache-hit` before `cache-load`, but it came later");
}

#[test]
fn large_documents_are_refused() {
    assert_fails(&ending_with(&format!("about: {}", "x".repeat(1 << 20))), "at most 64 KiB");
    assert_fails(&ending_with(&"  - action: wait\n".repeat(10_000)), "500 steps");
    let aliases = format!("name: Many\nsteps: [&a {{ action: wait }}{}]", ",*a".repeat(10_000));
    assert_fails(&aliases, "500 steps");
    assert_step_fails("action: read, key: a, callers: 1000000", "`callers` must be from 1 to 1000");
}

#[test]
fn endless_scenarios_end() {
    assert_step_fails("action: wait, repeat: 18446744073709551615", "a scenario has at most 500 steps");
    assert_step_fails("action: get, key: a, expected_value: b, eventually: true", "on the manual clock");
    assert_fails("name: Loop\nsteps: &again [*again]", "line 2: an alias stands inside");
    let crowd = "  - action: hang\n  - { action: read, key: a, callers: 200, background: true }";
    assert_fails(&(ending_with(crowd) + "  - { action: advance, time: 1d }"), "line 5: this step never ends");
    let by_hand =
        "  - action: hang\n  - { action: read, key: a, via: hand }\nsetup: { options: { load_timeout: 1s } }";
    assert_fails(&ending_with(by_hand), "a read with `via: hand` ignores `load_timeout`");
    for setup in ["{}", "{ link: bus }"] {
        let hung = ending_with(&format!("  - action: hang\n  - {{ action: read, key: a }}\nsetup: {setup}"));
        assert_fails(&hung, "line 5: this step never ends, because the source hangs");
    }
}
