//! The rules: a pure function from a workspace to its violations.

use super::model::{Dependency, Graph, Kind, Member, Violation, Workspace};

/// The dependencies that one crate may have on other crates of the workspace.
struct Row {
    folder: &'static str,
    /// Allowed in every section of the manifest.
    ours: &'static [&'static str],
    /// Allowed only if a feature enables them.
    optional: &'static [&'static str],
}

const CHECK: &str = "hydracache-check";

const CLIENTS: &str = "hydracache-cluster/clients";

const MEMOIZE: &str = "hydracache-runtime/memoize";

const MEMOIZE_MACROS: &str = "hydracache-macros/memoize";

/// The tests of each crate may use it.
const TEST_TOOLS: &str = "tests/tools";

const TEST_FUNCTION: &str = "tests/function";

const SYSTEM_TESTS: &str = "tests/system";

/// The crates below this directory share one row, unless they have their own.
const SERVICES: &str = "tests/services/";

const TRACES: &str = "examples/data";

/// The crates whose tests may use other fixtures than the tools. Those of plain `cargo test` must stay light.
const USERS_OF_FIXTURES: &[(&str, &str)] = &[
    ("hydracache-runtime", TEST_FUNCTION),
    ("hydracache-cluster", TEST_FUNCTION),
    ("hydracache-db", SYSTEM_TESTS),
    ("examples", CHECK),
    ("examples", SYSTEM_TESTS),
];

const USER_OF_THE_FACADE: &[&str] = &["hydracache"];

const USER_OF_DATABASES: &[&str] = &["hydracache", "hydracache-db"];

const USER_OF_ALL: &[&str] = &["hydracache", "hydracache-cluster", "hydracache-db"];

/// A suite that xtask starts builds what it tests with cargo, so it starts without compiling the library.
const SUITE: &[&str] = &["xtask"];

const USER_OF_LIBRARIES: &[&str] =
    &["hydracache", "ui-tests/discovery/forgotten", "ui-tests/discovery/library"];

const TABLE: &[Row] = &[
    Row { folder: "hydracache-macros", ours: &[], optional: &[] },
    Row { folder: MEMOIZE_MACROS, ours: &[], optional: &[] },
    Row { folder: MEMOIZE, ours: &[MEMOIZE_MACROS], optional: &[] },
    Row { folder: "hydracache-runtime", ours: &[MEMOIZE], optional: &[] },
    Row {
        folder: "hydracache-db",
        ours: &["hydracache", "hydracache-runtime", "hydracache-macros"],
        optional: &[],
    },
    Row { folder: CHECK, ours: &["hydracache", "hydracache-runtime"], optional: &[] },
    Row { folder: "hydracache-cluster", ours: &["hydracache", "hydracache-runtime"], optional: &[CLIENTS] },
    Row { folder: CLIENTS, ours: &["hydracache-runtime"], optional: &[] },
    Row {
        folder: "hydracache",
        ours: &["hydracache-macros", "hydracache-runtime", MEMOIZE],
        optional: &[CLIENTS],
    },
    Row { folder: "ui-tests", ours: USER_OF_DATABASES, optional: &[] },
    Row { folder: "ui-tests/discovery/application", ours: USER_OF_LIBRARIES, optional: &[] },
    Row { folder: "ui-tests/discovery/forgotten", ours: USER_OF_THE_FACADE, optional: &[] },
    Row { folder: "ui-tests/discovery/library", ours: USER_OF_THE_FACADE, optional: &[] },
    Row { folder: "ui-tests/edition-2021", ours: USER_OF_THE_FACADE, optional: &[] },
    Row { folder: "ui-tests/without-features", ours: USER_OF_THE_FACADE, optional: &[] },
    Row { folder: "tests/compatibility", ours: USER_OF_ALL, optional: &[] },
    Row { folder: "tests/platforms", ours: USER_OF_THE_FACADE, optional: &[] },
    Row { folder: TEST_TOOLS, ours: &[], optional: &[] },
    Row { folder: TEST_FUNCTION, ours: &["hydracache-runtime", TEST_TOOLS], optional: &[] },
    Row {
        folder: SYSTEM_TESTS,
        ours: &["hydracache-db", "hydracache-runtime", TEST_TOOLS],
        optional: &["hydracache", "hydracache-cluster"],
    },
    Row {
        folder: SERVICES,
        ours: &["hydracache", "hydracache-db", CHECK, "tests/services/shop/store"],
        optional: &[],
    },
    Row {
        folder: "tests/orms",
        ours: &["hydracache", CHECK, TEST_TOOLS, "tests/services/garden", "tests/services/lending"],
        optional: &[],
    },
    Row { folder: TRACES, ours: &[], optional: &[] },
    Row {
        folder: "examples",
        ours: &["hydracache", "hydracache-db", TRACES],
        optional: &["hydracache-cluster"],
    },
    Row {
        folder: "benches",
        ours: &["hydracache", "hydracache-cluster", "hydracache-db", TRACES],
        optional: &[],
    },
    Row { folder: "benches/storms", ours: USER_OF_THE_FACADE, optional: &[] },
    Row { folder: "benches/build-time", ours: SUITE, optional: &[] },
    Row { folder: "tests/compatibility/upgrade", ours: SUITE, optional: &[] },
    Row { folder: "tests/services/runner", ours: SUITE, optional: &[] },
    Row { folder: "ui-tests/editor", ours: SUITE, optional: &[] },
    Row { folder: "xtask", ours: USER_OF_THE_FACADE, optional: &[] },
];

/// The only dependencies of `hydracache-macros`. Every other one would slow down the builds of all users.
const MACRO_CRATES: &[&str] = &["syn", "quote", "proc-macro2", "toml_parser", "fnv", "parse-size", "strsim"];

/// The only dependencies of the macros of `hydracache-memoize`.
const MEMOIZE_MACRO_CRATES: &[&str] = &["syn", "quote", "proc-macro2", "toml_parser"];

/// The only dependencies of `hydracache-memoize`, which small programs use alone.
const MEMOIZE_CRATES: &[&str] = &["foldhash", "hashbrown", "inventory", "spin"];

/// Crates for databases, sockets and HTTP, with their families: `sqlx` includes `sqlx-core`.
const IO_FAMILIES: &[&str] = &[
    "async-io",
    "async-nats",
    "axum",
    "chitchat",
    "diesel",
    "hyper",
    "mio",
    "openraft",
    "raft",
    "redis",
    "reqwest",
    "sea-orm",
    "socket2",
    "sqlx",
    "tokio-postgres",
];

/// These need `protoc`, and have security advisories.
const RAFT_FAMILIES: &[&str] = &["protobuf", "raft"];

/// The features of tokio with sockets.
const SOCKET_FEATURES: &[&str] = &["net", "full"];

/// All violations, in the order of the crates.
pub(crate) fn violations(workspace: &Workspace) -> Vec<Violation> {
    let mut found = Vec::new();
    for member in &workspace.members {
        internal(member, &mut found);
        match member.folder.as_str() {
            "hydracache-macros" => only_from(MACRO_CRATES, member, &mut found),
            MEMOIZE_MACROS => only_from(MEMOIZE_MACRO_CRATES, member, &mut found),
            MEMOIZE => only_from(MEMOIZE_CRATES, member, &mut found),
            "hydracache-runtime" => {
                runtime_manifest(member, &mut found);
                tokio_without_sockets(member, &mut found);
            }
            CHECK => without_drivers(member, &mut found),
            "hydracache" | CLIENTS => without_raft(member, &mut found),
            _ => {}
        }
    }
    for graph in &workspace.graphs {
        graph_without_io(graph, &mut found);
    }
    found
}

/// Checks dependencies between crates of the workspace, including development dependencies.
fn internal(member: &Member, found: &mut Vec<Violation>) {
    let Some(row) = row_of(&member.folder) else {
        let rule =
            "the crate is in no table: add it to xtask/src/dependencies/rules.rs and to ARCHITECTURE.md";
        found.push(violation(member, "(itself)", rule));
        return;
    };
    for dependency in &member.dependencies {
        let Some(folder) = dependency.folder.as_deref() else { continue };
        let is_fixture =
            folder == TEST_TOOLS || USERS_OF_FIXTURES.contains(&(member.folder.as_str(), folder));
        // A crate depends on itself to enable a feature for its tests.
        if (is_fixture || folder == member.folder) && dependency.kind == Kind::Development {
            continue;
        }
        if row.optional.contains(&folder) {
            // Development dependencies cannot be optional, and users do not compile them.
            if !dependency.optional && dependency.kind != Kind::Development {
                found.push(violation(member, folder, "must be optional, and enabled by a feature"));
            }
        } else if !row.ours.contains(&folder) {
            let allowed: Vec<_> = row.ours.iter().chain(row.optional).copied().collect();
            let allowed = if allowed.is_empty() { "none".to_owned() } else { allowed.join(", ") };
            found.push(violation(
                member,
                folder,
                &format!("of the crates of this workspace, it may depend only on: {allowed}"),
            ));
        }
    }
}

fn row_of(folder: &str) -> Option<&'static Row> {
    let own = TABLE.iter().find(|row| row.folder == folder);
    own.or_else(|| TABLE.iter().find(|row| row.folder == SERVICES && folder.starts_with(SERVICES)))
}

/// Checks the dependencies from outside the workspace against a list.
fn only_from(allowed: &[&str], member: &Member, found: &mut Vec<Violation>) {
    for dependency in shipped(member).filter(|dependency| dependency.folder.is_none()) {
        if !allowed.contains(&dependency.name.as_str()) {
            let rule = format!("this crate may use only: {}", allowed.join(", "));
            found.push(violation(member, &dependency.name, &rule));
        }
    }
}

/// The runtime must not depend on I/O crates, not even with a feature.
fn runtime_manifest(member: &Member, found: &mut Vec<Violation>) {
    for dependency in shipped(member).filter(|dependency| does_io(&dependency.name)) {
        let rule = "the runtime must not depend on a crate for databases, sockets or HTTP";
        found.push(violation(member, &dependency.name, rule));
    }
}

/// The check reads source code, so it works with any version of a driver.
fn without_drivers(member: &Member, found: &mut Vec<Violation>) {
    for dependency in member.dependencies.iter().filter(|dependency| does_io(&dependency.name)) {
        let rule = "the check must not depend on a driver; a test that needs one belongs in tests/services";
        found.push(violation(member, &dependency.name, rule));
    }
}

fn without_raft(member: &Member, found: &mut Vec<Violation>) {
    for dependency in shipped(member).filter(|dependency| is_in(RAFT_FAMILIES, &dependency.name)) {
        found.push(violation(member, &dependency.name, "a user of Redis must compile no raft"));
    }
}

fn tokio_without_sockets(member: &Member, found: &mut Vec<Violation>) {
    let rule = "the runtime must use tokio without network features";
    for feature in SOCKET_FEATURES {
        let in_dependency = shipped(member)
            .filter(|dependency| dependency.name == "tokio")
            .any(|dependency| dependency.features.iter().any(|name| name == feature));
        let in_feature = member
            .feature_effects
            .iter()
            .any(|effect| effect.split_once('/').is_some_and(|(of, what)| is_tokio(of) && what == *feature));
        if in_dependency || in_feature {
            found.push(violation(member, &format!("tokio/{feature}"), rule));
        }
    }
}

/// Features enable `tokio/net`, or `tokio?/net` if they do not enable tokio itself.
fn is_tokio(name: &str) -> bool {
    name.trim_suffix('?') == "tokio"
}

fn graph_without_io(graph: &Graph, found: &mut Vec<Violation>) {
    for package in graph.packages.iter().filter(|package| does_io(package)) {
        found.push(Violation {
            folder: graph.folder.to_owned(),
            dependency: package.clone(),
            rule: format!(
                "must not depend on a crate for databases, sockets or HTTP, not even indirectly ({})",
                graph.features
            ),
        });
    }
}

fn does_io(package: &str) -> bool {
    is_in(IO_FAMILIES, package)
}

fn is_in(families: &[&str], package: &str) -> bool {
    families.iter().any(|family| {
        package.strip_prefix(family).is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
    })
}

/// The dependencies that users of the crate compile: all except development dependencies.
fn shipped(member: &Member) -> impl Iterator<Item = &Dependency> {
    member.dependencies.iter().filter(|dependency| dependency.kind != Kind::Development)
}

fn violation(member: &Member, dependency: &str, rule: &str) -> Violation {
    Violation { folder: member.folder.clone(), dependency: dependency.to_owned(), rule: rule.to_owned() }
}
