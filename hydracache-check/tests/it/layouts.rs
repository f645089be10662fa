//! Which files and items are read.

use crate::project::{Project, assert_cases, assert_contains, failures, pairs, program};

fn write(name: &str) -> String {
    format!("pub fn {name}() {{\n    query(\"delete\n from badges\");\n}}\n")
}

fn manifest(name: &str) -> String {
    format!("[package]\nname = \"{name}\"\nedition = \"2024\"\n")
}

fn functions(project: &Project) -> String {
    project.alone().tables().into_keys().collect::<Vec<_>>().join(" ")
}

#[test]
fn other_targets_are_skipped_only_next_to_a_manifest() {
    for directory in ["tests", "examples", "benches", "target"] {
        let project = Project::of(&[
            ("Cargo.toml", &manifest("app")),
            (&format!("{directory}/one.rs"), &write("skipped")),
            (&format!("src/{directory}/one.rs"), &write("read")),
        ]);
        assert_eq!(functions(&project), "read");
    }
}

#[test]
fn only_code_that_is_certainly_a_test_is_skipped() {
    let cases = [
        ("test", ""),
        (r#"all(test, feature = "a")"#, ""),
        (r#"all(test, not(feature = "a"))"#, ""),
        ("not(test)", "below in_file item statement"),
        (r#"any(test, feature = "a")"#, "below in_file item statement"),
        (r#"feature = "test""#, "below in_file item statement"),
    ];
    assert_cases(&cases, |condition| {
        let root = format!(
            r#"#[cfg({condition})] mod fixtures; #[cfg({condition})] {} #[tokio::test] {}
            fn statement() {{ #[cfg({condition})] query("delete from badges").await?; }}"#,
            write("item"),
            write("test")
        );
        let fixtures = format!("mod more; {}", write("in_file"));
        functions(&Project::of(&[
            ("lib.rs", &root),
            ("fixtures.rs", &fixtures),
            ("fixtures/more.rs", &write("below")),
        ]))
    });
}

#[test]
fn a_call_finds_its_crate_and_its_file() {
    let main = r#"#[path = "../../db/src/elsewhere.rs"] mod again;
        fn covered() { club_store::badges::wipe(); cache.invalidate_tag("badges_of:1"); }
        fn by_crate() { club_store::badges::wipe(); }
        fn by_module() { again::wipe(); }
        fn by_new_name() { renamed::badges::wipe(); }"#;
    let project = Project::of(&[
        ("Cargo.toml", "[workspace]\nmembers = [\"db\", \"web\"]"),
        ("db/Cargo.toml", &manifest("club-store")),
        ("db/src/lib.rs", "#[path = \"elsewhere.rs\"] pub mod badges;"),
        ("db/src/elsewhere.rs", &write("wipe")),
        ("web/Cargo.toml", &manifest("web")),
        ("web/src/main.rs", main),
    ]);
    assert_eq!(pairs(project.with_club()), "by_crate>page by_module>page by_new_name>page");
}

#[test]
fn files_from_windows_give_the_same_report() {
    let report = |save: fn(&str) -> String| {
        let schema =
            save("-- Badges.\ncreate table badges (\n  kind references kinds on delete cascade\n);\n");
        let code = save(&write("f").replace("badges", "kinds"));
        failures(Project::of(&[("1.sql", &schema), ("lib.rs", &code)]).with_club())
    };
    let clean = report(str::to_owned);
    assert_contains(&clean, "lib.rs:2: `f` deletes from `badges` (a cascade from `kinds`)");
    assert_eq!(report(|text| format!("\u{feff}{}", text.replace('\n', "\r\n"))), clean);
}

#[test]
fn the_report_is_sorted_by_file_and_line() {
    let two = write("z") + &"\n".repeat(10) + &write("y");
    let project = Project::of(&[("lib.rs", "mod b; mod a;"), ("b.rs", &write("x")), ("a.rs", &two)]);
    assert_eq!(pairs(project.with_club()), "z>page y>page x>page");
}

#[cfg(unix)]
#[test]
fn a_symlink_is_followed_once() {
    let shared = Project::of(&[("shared.rs", &write("f"))]);
    let project = Project::of(&[]);
    for (name, target) in [("one", shared.path()), ("two", shared.path()), ("loop", project.path())] {
        std::os::unix::fs::symlink(target, project.path().join(name)).unwrap();
    }
    assert_eq!(pairs(project.with_club()), "f>page");
}

#[cfg(unix)]
#[test]
fn a_symlink_to_a_directory_above_hides_nothing() {
    let project = Project::of(&[("api/lib.rs", ""), ("jobs/job.rs", &write("f"))]);
    std::os::unix::fs::symlink("..", project.path().join("api/above")).unwrap();
    let check = program("club").directory("tests/it/programs/club.sql");
    assert_eq!(pairs(check.directory(project.path().join("api")).directory(project.path())), "f>page");
}

const IN_CHILD: &str = "HYDRACACHE_CHECK_TEST_CHILD";

/// Runs one of these tests as if it belonged to another package. Returns its stdout and its stderr.
fn run_in_child(test: &str, package: &std::path::Path) -> [String; 2] {
    let mut command = test_tools::child::this_program();
    command.arg(test).env(IN_CHILD, "1").env("CARGO_MANIFEST_DIR", package);
    let output = command.output().expect("the test starts");
    [output.stdout, output.stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
}

#[test]
fn the_default_is_the_members_of_the_workspace() {
    if std::env::var_os(IN_CHILD).is_some() {
        return hydracache_check::queries().run();
    }
    let project = Project::of(&[
        ("Cargo.toml", "[workspace]\nmembers = [\"db\", \"web\"]"),
        ("migrations/1.sql", "create table a (b references"),
        ("db/Cargo.toml", &manifest("db")),
        ("db/src/lib.rs", "broken"),
        ("web/Cargo.toml", &manifest("web")),
        ("web/src/main.rs", ""),
        ("web/outsider/Cargo.toml", &manifest("outsider")),
        ("web/outsider/src/lib.rs", "broken"),
        ("scripts/outsider.rs", "broken"),
    ]);
    let [report, _] = run_in_child("the_default_is_the_members", &project.path().join("web"));
    assert_contains(&report, "\ndb/src/lib.rs:1: ");
    assert_contains(&report, "\nmigrations/1.sql:1: ");
    assert!(!report.contains("outsider"), "{report}");

    let [report, _] = run_in_child("the_default_is_the_members", Project::of(&[("Cargo.toml", "[")]).path());
    assert_contains(&report, "cannot find the workspace");
}

#[test]
fn a_passing_test_shows_its_summary() {
    if std::env::var_os(IN_CHILD).is_some() {
        return program("club").allow_no_schema("why").run();
    }
    let [_, summary] = run_in_child("a_passing_test_shows_its_summary", env!("CARGO_MANIFEST_DIR").as_ref());
    assert_contains(&summary, "compared the tables of 4 reads");
}

#[test]
fn a_path_dependency_is_read_even_if_it_is_not_a_member() {
    if std::env::var_os(IN_CHILD).is_some() {
        let check = hydracache_check::queries();
        println!("found {:?}", check.clone().tables().into_keys().collect::<Vec<_>>());
        return check.run();
    }
    let app = manifest("app")
        + r#"[workspace]
        exclude = ["store", "fixtures", "unrelated"]
        [dependencies]
        store = { path = "store" }
        derives = { path = "../derives" }
        hydracache-db = { path = "../hydracache-db" }
        [dev-dependencies]
        fixtures = { path = "fixtures" }"#;
    let project = Project::of(&[
        ("app/Cargo.toml", &app),
        ("app/src/main.rs", ""),
        (
            "app/store/Cargo.toml",
            &(manifest("store") + "[dependencies]\nshared = { path = \"../../shared\" }"),
        ),
        ("app/store/src/lib.rs", &write("in_store")),
        ("shared/Cargo.toml", &manifest("shared")),
        ("shared/src/lib.rs", &format!("mod draft; {}", write("in_shared"))),
        ("shared/src/draft.rs", "broken"),
        ("derives/Cargo.toml", &(manifest("derives") + "[lib]\nproc-macro = true")),
        ("derives/src/lib.rs", &write("in_derives")),
        ("hydracache-db/Cargo.toml", &manifest("hydracache-db")),
        ("hydracache-db/src/lib.rs", &write("in_hydracache")),
        ("app/fixtures/Cargo.toml", &manifest("fixtures")),
        ("app/fixtures/src/lib.rs", &write("in_fixtures")),
        ("app/unrelated/Cargo.toml", &manifest("unrelated")),
        ("app/unrelated/src/lib.rs", &write("in_unrelated")),
    ]);
    let [report, _] = run_in_child("a_path_dependency_is_read", &project.path().join("app"));
    assert_contains(&report, r#"found ["in_shared", "in_store"]"#);
    assert_contains(&report, r#".skip_path("../shared/src/draft.rs", "why")"#);
}

#[test]
fn a_file_that_does_not_parse_fails_only_if_the_program_may_contain_it() {
    let cases = [
        ("", "passes"),
        (r#"const TEXT: &str = include_str!("../templates/main.rs");"#, "passes"),
        (r#"fn f() { include!("../templates/main.rs") }"#, "fails"),
        (r#"#[path = "../templates/main.rs"] mod template;"#, "fails"),
        (r#"cfg_if! { if #[cfg(unix)] { #[path = "../templates/main.rs"] mod main; } }"#, "fails"),
    ];
    assert_cases(&cases, |root| {
        let project = Project::of(&[
            ("Cargo.toml", &manifest("app")),
            ("src/lib.rs", root),
            ("templates/main.rs", "pub fn {{ name }}() {}"),
        ]);
        if failures(project.with_club()).is_empty() { "passes" } else { "fails" }.to_owned()
    });
}
