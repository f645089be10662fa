//! Each rule must find a planted violation, and the real workspace must have none.

use super::model::{Dependency, Graph, Kind, Member, Workspace};
use super::{check, rules};

fn outside(name: &str) -> Dependency {
    Dependency {
        name: name.to_owned(),
        kind: Kind::Normal,
        folder: None,
        optional: false,
        features: Vec::new(),
    }
}

fn ours(folder: &str) -> Dependency {
    Dependency { folder: Some(folder.to_owned()), ..outside(folder) }
}

fn optional(dependency: Dependency) -> Dependency {
    Dependency { optional: true, ..dependency }
}

fn development(dependency: Dependency) -> Dependency {
    Dependency { kind: Kind::Development, ..dependency }
}

fn member(folder: &str, dependencies: Vec<Dependency>) -> Member {
    Member { folder: folder.to_owned(), dependencies, feature_effects: Vec::new() }
}

/// `crate -> dependency` for each violation of a workspace with this one crate.
fn broken(member: Member) -> Vec<String> {
    broken_in(&Workspace { members: vec![member], graphs: Vec::new() })
}

fn broken_in(workspace: &Workspace) -> Vec<String> {
    rules::violations(workspace).iter().map(|v| format!("{} -> {}", v.folder, v.dependency)).collect()
}

#[test]
fn the_intended_dependencies_are_allowed() {
    let facade = vec![
        ours("hydracache-macros"),
        ours("hydracache-runtime"),
        optional(ours("hydracache-cluster/clients")),
        optional(outside("axum")),
    ];
    let members = vec![
        member("hydracache-macros", vec![outside("syn"), outside("quote"), development(outside("trybuild"))]),
        member("hydracache-runtime", vec![outside("tokio"), outside("quick_cache")]),
        member("hydracache-db", vec![ours("hydracache-runtime"), ours("hydracache-macros"), outside("sqlx")]),
        member("hydracache-cluster", vec![ours("hydracache-runtime"), outside("raft")]),
        member("hydracache", facade),
        member("ui-tests", vec![development(ours("hydracache")), development(ours("hydracache-db"))]),
        member("examples", vec![ours("hydracache"), outside("axum")]),
        // A released version of the facade is not a crate of the workspace.
        member("benches", vec![ours("hydracache"), outside("hydracache")]),
        member("xtask", vec![outside("anyhow")]),
    ];
    let graphs = vec![Graph {
        folder: "hydracache-runtime",
        features: "with all features",
        packages: vec!["tokio".to_owned(), "redistribute".to_owned()],
    }];
    assert_eq!(broken_in(&Workspace { members, graphs }), [""; 0]);
}

#[test]
fn each_row_refuses_all_other_crates() {
    for (folder, wrong) in [
        ("hydracache-macros", "hydracache-runtime"),
        ("hydracache-runtime", "hydracache-macros"),
        ("hydracache-db", "hydracache-cluster"),
        ("hydracache-cluster", "hydracache-db"),
        ("hydracache", "xtask"),
        ("ui-tests", "hydracache-macros"),
        ("examples", "hydracache-runtime"),
        ("benches", "hydracache-runtime"),
        ("xtask", "hydracache-db"),
        ("tests/services/runner", "hydracache"),
        ("tests/services/forum", "xtask"),
    ] {
        assert_eq!(broken(member(folder, vec![ours(wrong)])), [format!("{folder} -> {wrong}")]);
    }
}

#[test]
fn development_dependencies_count() {
    let runtime = member("hydracache-runtime", vec![development(ours("hydracache"))]);
    assert_eq!(broken(runtime), ["hydracache-runtime -> hydracache"]);
}

#[test]
fn only_the_tests_of_some_crates_may_use_the_heavy_fixtures() {
    let fixtures = || ours("tests/system");
    assert_eq!(broken(member("hydracache-db", vec![development(fixtures())])), [""; 0]);
    assert_eq!(broken(member("hydracache-db", vec![fixtures()])), ["hydracache-db -> tests/system"]);
    assert_eq!(broken(member("hydracache", vec![development(fixtures())])), ["hydracache -> tests/system"]);
}

#[test]
fn redis_is_optional_in_the_facade_and_brings_no_raft() {
    let clients = "hydracache-cluster/clients";
    let facade = member("hydracache", vec![ours(clients), optional(ours("hydracache-cluster"))]);
    assert_eq!(broken(facade), [&format!("hydracache -> {clients}"), "hydracache -> hydracache-cluster"]);
    assert_eq!(broken(member(clients, vec![optional(outside("raft"))])), [format!("{clients} -> raft")]);
}

#[test]
fn a_crate_without_a_row_is_refused() {
    assert_eq!(broken(member("hydracache-new", vec![])), ["hydracache-new -> (itself)"]);
}

#[test]
fn the_macro_crate_uses_only_the_syntax_crates() {
    let macros = member("hydracache-macros", vec![outside("syn"), outside("heck")]);
    assert_eq!(broken(macros), ["hydracache-macros -> heck"]);
}

#[test]
fn memoize_needs_neither_the_runtime_nor_its_dependencies() {
    let memoize = "hydracache-runtime/memoize";
    let dependencies = vec![ours("hydracache-runtime"), outside("hashbrown"), outside("tokio")];
    let refused = ["hydracache-runtime", "tokio"].map(|name| format!("{memoize} -> {name}"));
    assert_eq!(broken(member(memoize, dependencies)), refused);
}

#[test]
fn the_runtime_has_no_driver_not_even_an_optional_one() {
    let runtime = member("hydracache-runtime", vec![optional(outside("sqlx-core"))]);
    assert_eq!(broken(runtime), ["hydracache-runtime -> sqlx-core"]);
}

#[test]
fn the_runtime_does_not_enable_sockets_of_tokio() {
    for feature in ["net", "full"] {
        let tokio = Dependency { features: vec![feature.to_owned()], ..outside("tokio") };
        let found = broken(member("hydracache-runtime", vec![tokio]));
        assert_eq!(found, [format!("hydracache-runtime -> tokio/{feature}")]);
    }
}

#[test]
fn features_of_the_runtime_do_not_enable_sockets_of_tokio() {
    for effect in ["tokio/net", "tokio?/net"] {
        let mut runtime = member("hydracache-runtime", vec![outside("tokio")]);
        runtime.feature_effects.push(effect.to_owned());
        assert_eq!(broken(runtime), ["hydracache-runtime -> tokio/net"]);
    }
}

#[test]
fn indirect_dependencies_on_io_crates_are_found() {
    for package in ["sqlx", "diesel", "sea-orm", "hyper-util", "axum", "reqwest", "raft-proto", "chitchat"]
        .into_iter()
        .chain(["redis", "async-nats", "tokio-postgres", "mio", "socket2"])
    {
        let graph = Graph {
            folder: "hydracache",
            features: "with default features",
            packages: vec!["serde".to_owned(), package.to_owned()],
        };
        let workspace = Workspace { members: Vec::new(), graphs: vec![graph] };
        assert_eq!(broken_in(&workspace), [format!("hydracache -> {package}")]);
    }
}

#[test]
fn a_violation_names_the_crate_the_dependency_and_the_rule() {
    let members = vec![member("xtask", vec![ours("hydracache-db")])];
    let violations = rules::violations(&Workspace { members, graphs: Vec::new() });
    let text = violations[0].to_string();
    assert_eq!(
        text,
        "  xtask -> hydracache-db: of the crates of this workspace, it may depend only on: hydracache"
    );
}

#[test]
fn the_real_workspace_keeps_the_rules() {
    check().unwrap();
}

#[test]
fn the_check_needs_no_driver_and_no_library_needs_the_check() {
    let check = "hydracache-check";
    assert_eq!(broken(member(check, vec![development(outside("sqlx"))])), ["hydracache-check -> sqlx"]);
    assert_eq!(broken(member("hydracache", vec![ours(check)])), ["hydracache -> hydracache-check"]);
    assert_eq!(broken(member("tests/services/forum", vec![development(ours(check))])), [""; 0]);
}
