//! Runs the example programs and compares the last line of their output.

mod guide;

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::process::Stdio;

/// Runs a program without arguments.
fn assert_last_line(program: &str, last: &str) {
    assert_last_line_with_arguments(program, &[], last);
}

fn assert_last_line_with_arguments(program: &str, arguments: &[&str], last: &str) {
    let output = test_tools::child::command(program)
        .args(arguments)
        .output()
        .unwrap_or_else(|error| panic!("{program}: {error}"));
    let (stdout, stderr) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{program} ended with {}:\n{stdout}\n{stderr}", output.status);
    assert_eq!(stdout.lines().last(), Some(last), "{program} printed:\n{stdout}");
    assert_eq!(stderr, "", "{program} wrote to stderr");
}

#[test]
fn quickstart() {
    assert_last_line(env!("CARGO_BIN_EXE_quickstart"), "quickstart: 2 hits, 6 loads");
}

#[test]
fn memoize() {
    assert_last_line(env!("CARGO_BIN_EXE_memoize"), "memoize: 2 hits, 3 loads");
}

#[test]
fn methods() {
    assert_last_line(
        env!("CARGO_BIN_EXE_methods"),
        "methods: 4 cached functions: country.flag, country.in_city, country.name, methods::Country::Census::count",
    );
}

#[test]
fn invalidation() {
    assert_last_line(env!("CARGO_BIN_EXE_invalidation"), "invalidation: 4 write attributes, no stale reads");
}

#[test]
fn nested() {
    assert_last_line(env!("CARGO_BIN_EXE_nested"), "nested: 3 of 7 parts loaded again");
}

#[test]
fn refresh() {
    assert_last_line(env!("CARGO_BIN_EXE_refresh"), "refresh: 9 station readings");
}

#[cfg(feature = "sea-orm")]
#[test]
fn sea_orm_sqlite() {
    assert_last_line(env!("CARGO_BIN_EXE_sea_orm_sqlite"), "sea_orm_sqlite: 3005 reads, 25 queries");
}

#[test]
fn bulk() {
    assert_last_line(env!("CARGO_BIN_EXE_bulk"), "bulk: 112 keys loaded");
}

#[test]
fn duplicates_reads_a_file_again_only_after_a_change() {
    let (files, kept) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let write = |name, text| std::fs::write(files.path().join(name), text).unwrap();
    let with = |arguments: &[&str]| {
        let mut program = test_tools::child::command(env!("CARGO_BIN_EXE_duplicates"));
        let output = program
            .args(arguments)
            .current_dir(&files)
            .env("DUPLICATES_CACHES__DEFAULT__DISK", kept.path())
            .output();
        String::from_utf8(output.unwrap().stdout).unwrap().lines().last().unwrap().to_owned()
    };
    let run = || with(&["."]);
    write("a", "one");
    write("b", "one");
    write("c", "other");
    assert_eq!(run(), "duplicates: 3 files, 3 read, 1 groups");
    assert_eq!(run(), "duplicates: 3 files, 0 read, 1 groups");
    write("b", "a third");
    assert_eq!(run(), "duplicates: 3 files, 1 read, 0 groups");
    for flag in ["--no-cache", "--refresh"] {
        assert_eq!(with(&[flag, "."]), "duplicates: 3 files, 3 read, 0 groups");
        assert_eq!(run(), "duplicates: 3 files, 0 read, 0 groups");
    }
    assert_eq!(with(&["cache", "info"]), "  duplicates.hash: 4 entries, 16.5 KiB");
    assert_eq!(with(&["cache", "prune"]), "removed 0 entries, 0.0 KiB");
    assert_eq!(with(&["cache", "clear"]), "removed 4 entries, 16.5 KiB");
    assert_eq!(run(), "duplicates: 3 files, 3 read, 0 groups");
}

#[cfg(feature = "graphql")]
#[test]
fn graphql_makes_one_query_for_a_page_also_without_the_cache_on_request() {
    let program = env!("CARGO_BIN_EXE_graphql");
    assert_last_line(program, "graphql: 300 posts, 2 queries for 42 users");
    let printed = test_tools::child::command(program)
        .envs([("HYDRACACHE_ENABLED", "false"), ("HYDRACACHE_FUNCTIONS__USERS__BATCH_WHEN_OFF", "true")])
        .output()
        .unwrap()
        .stdout;
    let expected = "3 posts by Ada\ngraphql: 300 posts, 3 queries for 123 users\n";
    assert!(String::from_utf8(printed).unwrap().ends_with(expected));
}

#[test]
fn sqlx_sqlite() {
    assert_last_line(env!("CARGO_BIN_EXE_sqlx_sqlite"), "sqlx_sqlite: 4 hits, 6 loads");
}

/// Needs a PostgreSQL server. `cargo xtask test` starts one.
#[cfg(feature = "postgres")]
#[test]
fn pg_change_feed() {
    let Some(url) = test_tools::servers::postgres() else { return };
    let last = "pg_change_feed: 2 loads, 1 change";
    assert_last_line_with_arguments(env!("CARGO_BIN_EXE_pg_change_feed"), &[&url, "--once"], last);
}

/// Needs a Redis server. `cargo xtask test` starts one.
#[cfg(feature = "redis")]
#[test]
fn redis_tier() {
    let Some(url) = test_tools::servers::redis() else { return };
    let last = "redis_tier: 2 processes, 2 loads";
    assert_last_line_with_arguments(env!("CARGO_BIN_EXE_redis_tier"), &[&url], last);
}

/// Three processes, of which one is killed. On a slow machine the example is slower, but its last line is the
/// same.
#[cfg(feature = "cluster")]
#[test]
fn cluster_three_nodes() {
    let last = "cluster_three_nodes: 3 processes, 12 airports, 12 loads, no stale reads";
    assert_last_line(env!("CARGO_BIN_EXE_cluster_three_nodes"), last);
}

#[cfg(feature = "diesel")]
#[test]
fn diesel_sqlite() {
    assert_last_line(env!("CARGO_BIN_EXE_diesel_sqlite"), "diesel_sqlite: 7 loads for 1005 reads");
}

#[test]
fn actuator() {
    let mut server = test_tools::child::command(env!("CARGO_BIN_EXE_actuator"))
        .arg("0")
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut line = String::new();
    BufReader::new(server.stdout.take().unwrap()).read_line(&mut line).unwrap();
    let host = line.strip_prefix("http://").unwrap().split('/').next().unwrap();
    let read = |path: &str| {
        let mut connection = TcpStream::connect(host).unwrap();
        write!(connection, "GET {path} HTTP/1.1\r\nhost: {host}\r\nconnection: close\r\n\r\n").unwrap();
        let mut answer = String::new();
        connection.read_to_string(&mut answer).unwrap();
        answer
    };
    let (flag, again) = (read("/flags/FR"), read("/flags/FR"));
    let functions = read("/actuator/hydracache/functions");
    server.kill().unwrap();
    server.wait().unwrap();
    assert!(flag.ends_with("🇫🇷") && again.ends_with("🇫🇷"), "{flag}");
    assert!(functions.contains(r#""name":"flags.get""#) && functions.contains(r#""hits":1"#), "{functions}");
}

/// With a free port, and a short replay.
#[test]
fn airports_runs_with_the_arguments_of_the_readme() {
    let lines = include_str!("../../README.md").lines().filter(|line| line.contains("cargo demo --"));
    assert_eq!(lines.clone().count(), 3);
    for line in lines {
        let (before, arguments) = line.split('#').next().unwrap().split_once("cargo demo ").unwrap();
        let mut program = test_tools::child::command(env!("CARGO_BIN_EXE_airports"));
        program
            .envs(before.split(' ').filter_map(|word| word.split_once('=')))
            .args(arguments.split_whitespace());
        if arguments.contains("--replay") {
            assert!(program.args(["--requests", "200"]).output().unwrap().status.success(), "{line}");
            continue;
        }
        let mut server = program.args(["--port", "0"]).stdout(Stdio::piped()).spawn().unwrap();
        let mut printed = BufReader::new(server.stdout.take().unwrap()).lines().map(Result::unwrap);
        let serves = printed.any(|printed| printed.ends_with("/actuator/hydracache/ui/"));
        server.kill().unwrap();
        server.wait().unwrap();
        assert!(serves, "{line}");
    }
}
