//! The tools that decide whether other tests fail.

use test_tools::compile_fail::lost_errors;
use test_tools::{child, servers};

#[test]
fn another_compiler_may_change_its_own_words_but_not_our_messages_or_the_codes() {
    let recorded = "error: `ttl` needs a unit\n       help: write `1s`\n --> a.rs:1:1\n\n\
                    error[E0277]: `Rc<u8>` cannot be cached\n --> a.rs:2:1\n\n\
                    error[E0599]: no method named `get` found for struct `A`\n --> a.rs:3:1\n\n\
                    error[E0308]: mismatched types\n --> a.rs:4:1\n\n\
                    error[E0308]: mismatched types\n --> a.rs:5:1\n";
    let lost = |from, to| lost_errors(recorded, &recorded.replacen(from, to, 1)).len();
    for (from, to) in [("Rc<u8>", "std::rc::Rc<u8>"), ("no method", "no item"), ("mismatched", "other")] {
        assert_eq!(lost(from, to), 0, "{from}");
    }
    for (from, to) in [
        ("`ttl`", "`idle`"),
        ("1s", "1"),
        ("cached", "sent"),
        ("E0599", "E0425"),
        ("error[E0308]", "warning"),
    ] {
        assert_eq!(lost(from, to), 1, "{from}");
    }
    assert_eq!(lost_errors(recorded, "").len(), 5);
}

#[test]
fn a_missing_server_is_reported_or_fails_the_test() {
    if let Ok(variable) = std::env::var("MISSING_SERVER") {
        return assert_eq!(servers::server(&variable), None);
    }
    let (xtask, ci) = (("HYDRACACHE_TEST_SERVERS", "required"), ("HYDRACACHE_TEST_ALL_SERVERS", "1"));
    for (server, demand, is_skipped) in [
        ("REDIS", None, true),
        ("REDIS", Some(xtask), false),
        ("MYSQL", Some(xtask), true),
        ("MYSQL", Some(ci), false),
    ] {
        let variable = format!("HYDRACACHE_TEST_{server}");
        let mut test = child::this_program();
        test.arg("a_missing_server").env_remove(&variable).env_remove(xtask.0).env_remove(ci.0);
        let output = test.envs(demand).env("MISSING_SERVER", &variable).output().unwrap();
        let is_reported = String::from_utf8_lossy(&output.stderr).contains(&format!("lacks {variable}"));
        assert_eq!((output.status.success(), is_reported), (is_skipped, is_skipped), "{server}, {demand:?}");
    }
}

#[test]
fn a_child_gets_the_servers_but_no_other_variable_of_the_shell() {
    let of_shell =
        ["RUST_BACKTRACE", "RUST_LIB_BACKTRACE", "http_proxy", "CARGO_TARGET_DIR", "HYDRACACHE_AUDIT"];
    let run = |role: &str, variables: &[&str]| {
        let mut test = child::this_program();
        test.arg("a_child_gets").env("ROLE", role).envs(variables.iter().map(|name| (name, "1")));
        let output = test.output().unwrap();
        assert!(String::from_utf8_lossy(&output.stdout).contains("ok. 1 passed"), "{output:?}");
    };
    let is_set = |name| std::env::var_os(name).is_some();
    match std::env::var("ROLE").as_deref() {
        Ok("child") => {
            assert_eq!(of_shell.map(is_set), [false; 5]);
            assert!(is_set("HYDRACACHE_TEST_REDIS") && is_set("PATH"));
        }
        Ok("test in a shell") => run("child", &[]),
        _ => run("test in a shell", &[&of_shell[..], &["HYDRACACHE_TEST_REDIS"]].concat()),
    }
}
