//! The fix mode, on copies of linked programs. It runs in a child process, as if that copy were its source.

use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::SystemTime;
use std::{env, fs};

use hydracache::Runtime;
use hydracache_check::{Queries, queries};

use crate::programs::harbour_fixed;
use crate::project::{Project, assert_cases, assert_contains, failures, program};

const CHECKS: &str = "HYDRACACHE_CHECK_TEST_CHECKS";
const BOATS: &str = include_str!("programs/boats.rs");
const HARBOUR: &str = include_str!("programs/harbour.rs");
const HARBOUR_FIXED: &str = include_str!("programs/harbour_fixed.rs");
const WRITE: &str = r#"query("delete from boats")"#;

/// A linked program, and other files that are only read.
pub(crate) struct Checkout {
    project: Project,
    linked: String,
}

impl Checkout {
    pub(crate) fn of(name: &str, text: &str, others: &[(&str, &str)]) -> Self {
        let linked = format!("hydracache-check/tests/it/programs/{name}.rs");
        let copy = Self { project: Project::of(&[&[(&*linked, text)], others].concat()), linked };
        copy.set_modified(SystemTime::UNIX_EPOCH);
        copy
    }

    /// `programs/boats.rs` with other code from its read on.
    pub(crate) fn with_boat(code: &str, others: &[(&str, &str)]) -> Self {
        let (start, _) = BOATS.split_once("fn boat(").expect("the read");
        Self::of("boats", &format!("{start}{code}"), others)
    }

    fn with_boats(code: &str) -> Self {
        Self::of("boats", BOATS, &[("app/lib.rs", code)])
    }

    fn set_modified(&self, time: SystemTime) {
        let file = fs::File::options().write(true).open(self.path(&self.linked)).expect("the copy");
        file.set_modified(time).expect("a new time");
    }

    fn command(&self, mode: &str, checks: usize) -> Command {
        let mut command = test_tools::child::this_program();
        command.args(["--exact", "editing::child", "--nocapture"]).env(CHECKS, checks.to_string());
        command.env("HYDRACACHE_CHECK", mode).env("CARGO_MANIFEST_DIR", self.project.path());
        command.stdout(Stdio::null()).stderr(Stdio::piped());
        command
    }

    fn start(&self, mode: &str, checks: usize) -> Child {
        self.command(mode, checks).spawn().expect("the test starts")
    }

    /// The report, as an error if the test fails.
    pub(crate) fn fix(&self) -> Result<String, String> {
        outcome(self.start("fix", 1))
    }

    pub(crate) fn prune(&self) -> Result<String, String> {
        outcome(self.start("prune", 1))
    }

    pub(crate) fn explain(&self) -> String {
        outcome(self.start("explain", 1)).unwrap_or_else(|failure| failure)
    }

    /// The report without a mode.
    pub(crate) fn check(&self) -> Result<String, String> {
        outcome(self.start("", 1))
    }

    fn path(&self, file: &str) -> PathBuf {
        self.project.path().join(file)
    }

    pub(crate) fn text(&self, file: &str) -> String {
        fs::read_to_string(self.path(file)).expect("a file of the project")
    }

    pub(crate) fn linked_text(&self) -> String {
        self.text(&self.linked)
    }
}

fn outcome(child: Child) -> Result<String, String> {
    let output = child.wait_with_output().expect("the test ends");
    let report = String::from_utf8_lossy(&output.stderr).into_owned();
    if output.status.success() { Ok(report) } else { Err(report) }
}

/// In the parent, it only shows that the fix mode is off unless the variable is set.
#[test]
fn child() {
    let Ok(checks) = env::var(CHECKS) else {
        let copy = Checkout::of("harbour", HARBOUR, &[]);
        assert_contains(&outcome(copy.start("", 1)).unwrap_err(), "`HYDRACACHE_CHECK=fix cargo test` writes");
        return assert_eq!(copy.linked_text(), HARBOUR);
    };
    let run = || std::panic::catch_unwind(|| with_exceptions(queries().directory(".")).run()).is_ok();
    let passed: Vec<_> = (0..checks.parse().unwrap()).map(|_: usize| run()).collect();
    assert!(!passed.contains(&false));
}

/// The copy may have a file with one exception, such as `column posts.views`.
fn with_exceptions(check: Queries) -> Queries {
    let file = PathBuf::from(env::var("CARGO_MANIFEST_DIR").expect("the copy")).join("exception.txt");
    let text = fs::read_to_string(file).unwrap_or_default();
    match text.split(' ').collect::<Vec<_>>()[..] {
        ["column", name] => check.allow_column(name, "why"),
        ["pair", write, read] => check.allow_pair(write, read, "why"),
        ["path", path] => check.skip_path(path, "why"),
        ["read", name] => check.allow_read(name, "why"),
        ["table", name] => check.allow_table(name, "why"),
        ["write", name] => check.allow_write(name, "why"),
        _ => check,
    }
}

#[test]
fn the_fix_mode_writes_each_attribute_and_fails() {
    let copy = Checkout::of("harbour", HARBOUR, &[]);
    assert_contains(&copy.fix().unwrap_err(), "harbour.rs: changed the attributes of `pier`, `moored`,");
    assert_eq!(copy.linked_text(), HARBOUR_FIXED);
}

#[test]
fn a_second_run_passes_and_changes_nothing() {
    let copy = Checkout::of("harbour_fixed", HARBOUR_FIXED, &[]);
    assert_contains(&copy.fix().unwrap(), "compared the tables of 4 reads");
    assert_eq!(copy.linked_text(), HARBOUR_FIXED);
}

#[test]
fn the_written_attributes_invalidate() {
    Runtime::isolated().sync_scope(|| {
        for write in [harbour_fixed::build, harbour_fixed::Office::demolish] {
            harbour_fixed::pier(1);
            assert!(harbour_fixed::pier::peek(1).is_some());
            write(1);
            assert!(harbour_fixed::pier::peek(1).is_none());
        }
    });
}

#[test]
fn a_file_keeps_its_line_ends_and_its_byte_order_mark() {
    let from_windows = |text: &str| format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let copy = Checkout::of("harbour", &from_windows(HARBOUR), &[]);
    copy.fix().unwrap_err();
    assert_eq!(copy.linked_text(), from_windows(HARBOUR_FIXED));
}

#[test]
fn two_processes_write_what_one_would() {
    let copy = Checkout::of("harbour", HARBOUR, &[]);
    for child in [copy.start("fix", 1), copy.start("fix", 1), copy.start("fix", 1)] {
        outcome(child).unwrap_err();
    }
    assert_eq!(copy.linked_text(), HARBOUR_FIXED);
}

/// The child has parsed the file when it asks Cargo about the package. This `cargo` then changes the file.
#[cfg(unix)]
#[test]
fn a_file_that_changes_during_the_check_is_left_alone() {
    use std::os::unix::fs::PermissionsExt;

    let code = format!("fn f() {{ {WRITE}; }}\n");
    let cargo = "#!/bin/sh\ncase \"$*\" in *--manifest-path*) echo '// edited' >> \"$CARGO_MANIFEST_DIR/app/lib.rs\";; esac\nexit 1";
    let copy = Checkout::of("boats", BOATS, &[("app/lib.rs", &code), ("Cargo.toml", ""), ("cargo", cargo)]);
    fs::set_permissions(copy.path("cargo"), fs::Permissions::from_mode(0o755)).unwrap();
    let child = copy.command("fix", 1).env("CARGO", copy.path("cargo")).spawn().unwrap();
    assert_contains(&outcome(child).unwrap_err(), "app/lib.rs has changed since the check read it");
    assert_eq!(copy.text("app/lib.rs"), format!("{code}// edited\n"));
    assert_eq!(copy.linked_text(), BOATS);
}

#[test]
fn a_file_that_is_newer_than_the_test_is_left_alone() {
    let copy = Checkout::of("harbour", HARBOUR, &[]);
    copy.set_modified(SystemTime::now());
    assert_contains(&copy.fix().unwrap_err(), "harbour.rs has changed since the test was built");
    assert_eq!(copy.linked_text(), HARBOUR);
}

#[test]
fn a_second_check_in_the_process_asks_for_another_run() {
    let report = outcome(Checkout::of("harbour", HARBOUR, &[]).start("fix", 2)).unwrap_err();
    assert_contains(&report, "another check has just changed");
    assert!(!report.contains("not linked"), "{report}");
}

#[test]
fn an_unknown_mode_fails() {
    let report = outcome(Checkout::with_boats("").start("fix-all", 1)).unwrap_err();
    assert_contains(
        &report,
        "`HYDRACACHE_CHECK` is `fix-all`\n  fix: set it to `fix`, `prune` or `explain`, or remove it",
    );
}

#[test]
fn a_file_that_is_not_utf_8_is_left_alone() {
    let copy = Checkout::with_boats("");
    let bytes = [b"// caf\xE9\n", format!("fn f() {{ {WRITE}; }}").as_bytes()].concat();
    fs::write(copy.path("app/lib.rs"), &bytes).unwrap();
    assert_contains(&copy.fix().unwrap_err(), "cannot change app/lib.rs: it is not UTF-8");
    assert_eq!(fs::read(copy.path("app/lib.rs")).unwrap(), bytes);
}

#[test]
fn an_attribute_goes_in_front_of_its_function() {
    let cases = [
        ("/* é */ fn f() { WRITE; }", "/* é */ NEW\nfn f() { WRITE; }"),
        (
            "#[get(\"/\")]\npub(crate)\nasync fn f() { WRITE; }",
            "#[get(\"/\")]\nNEW\npub(crate)\nasync fn f() { WRITE; }",
        ),
        ("trait T {\n\tfn f() { WRITE; }\n}", "trait T {\n\tNEW\n\tfn f() { WRITE; }\n}"),
        (
            "fn f(tx: &mut SqlxTransaction<'_, Sqlite>) { WRITE; }",
            "#[hydracache::invalidates(tags = [\"boats.rows\"], at = commit(tx))]\nfn f(tx: &mut SqlxTransaction<'_, Sqlite>) { WRITE; }",
        ),
    ];
    assert_cases(&cases, |code| {
        let copy = Checkout::with_boats(&code.replace("WRITE", WRITE));
        copy.fix().unwrap_err();
        let text = copy.text("app/lib.rs").replace(WRITE, "WRITE");
        text.replace(r#"#[hydracache::invalidates(tags = ["boats.rows"])]"#, "NEW")
    });
}

#[test]
fn a_refused_write_changes_no_file() {
    let cases = [
        ("fn main() { WRITE; }", "only at the program's end"),
        ("fn f() { tokio::spawn(async { WRITE; }); }", "runs in a task"),
        (r#"fn f() { query("update boats set views = views + 1"); }"#, "this is a counter or a time"),
        (
            "macro_rules! make { ($name:ident) => { fn $name() { WRITE; } } } make!(f);",
            "`f`: it comes from a macro",
        ),
        (
            "macro_rules! twice { ($f:item) => { mod a { $f } mod b { $f } } } twice!(fn f() { WRITE; });",
            "from a macro",
        ),
    ];
    for (code, reason) in cases {
        let code = code.replace("WRITE", WRITE);
        let copy = Checkout::with_boats(&code);
        assert_contains(&copy.fix().unwrap_err(), reason);
        assert_eq!([copy.text("app/lib.rs"), copy.linked_text()], [&*code, BOATS]);
    }
}

#[test]
fn a_read_with_tags_by_hand_gets_only_advice() {
    let code = r#"fn f() { query("delete from tickets"); }"#;
    let count = include_str!("programs/count.rs");
    let copy = Checkout::of("count", count, &[("app/lib.rs", code)]);
    let report = copy.fix().unwrap_err();
    assert_contains(&report, r#"fix: add `#[hydracache::invalidates(tags = ["tickets"])]` to `f`"#);
    assert!(!report.contains("HYDRACACHE_CHECK=fix"), "{report}");
    assert_eq!([copy.text("app/lib.rs"), copy.linked_text()], [code, count]);
}

#[test]
fn a_read_with_a_variant_for_another_cfg_gets_no_tags() {
    let boats = format!("{BOATS}#[cfg(feature = \"other\")] #[cached] fn boat() {{}} fn f() {{ {WRITE}; }}");
    let copy = Checkout::of("boats", &boats, &[]);
    assert_contains(&copy.fix().unwrap_err(), "cannot change `boat`: it has a variant for another `cfg`");
    assert_eq!(copy.linked_text(), boats);
}

#[test]
fn the_crate_of_a_write_must_depend_on_hydracache() {
    let refused = "the fix mode cannot change `f`: its crate does not always depend on `hydracache` [unwritable_function]";
    let cases = [
        ("", refused),
        ("[dev-dependencies]\nhydracache = \"0.1\"", refused),
        ("[dependencies]\nhydracache = { version = \"0.1\", optional = true }", refused),
        ("[dependencies]\nhydracache = \"0.1\"", "fix: add `#[hydracache::invalidates"),
        (
            "[dependencies]\nmy-cache = { package = \"hydracache\", version = \"0.1\" }",
            "fix: add `#[my_cache::invalidates",
        ),
    ];
    assert_cases(&cases, |dependencies| {
        let manifest = format!("[package]\nname = \"app\"\nedition = \"2024\"\n[workspace]\n{dependencies}");
        let project =
            Project::of(&[("Cargo.toml", &manifest), ("src/lib.rs", &format!("fn f() {{ {WRITE}; }}"))]);
        let report = failures(program("boats").directory(project.path()));
        report.lines().nth(1).and_then(|line| line.trim().split('(').next()).unwrap_or_default().to_owned()
    });
}

#[test]
fn a_result_gives_no_id_if_the_attribute_cannot_see_through_its_alias() {
    let cases = [
        ("fn f() -> Res<Boat>", "boats.id:{result.id}"),
        ("fn f(&self, name: &'a str) -> Res<Boat>", "boats.id:{result.id}"),
        ("fn f() -> BoatResult<Self>", "boats.id:{result.id}"),
        ("fn f() -> Res<Self>", "boats.id"),
        ("fn f<T>(name: T) -> Res<Boat>", "boats.id"),
        ("fn f(name: impl Display) -> Res<Boat>", "boats.id"),
        // Only the function with the attribute counts.
        (
            "fn f() -> Res<Boat> { let mut tx = db.begin()?; let boat = Self::g(&mut tx)?; tx.commit()?; Ok(boat) }
            fn g(tx: &mut Transaction) -> Res<Self>",
            "boats.id:{result.id}",
        ),
    ];
    assert_cases(&cases, |signature| {
        let code = format!(
            r#"fn boat(id: i64) -> Res<Option<String>> {{ query("select name from boats where id = ?").bind(id).fetch_optional(db) }}
            type Res<T> = Result<T, Error>; type BoatResult<T> = Result<T, Error>;
            #[derive(FromRow)] struct Boat {{ id: i64 }}
            impl Boat {{ {signature} {{ query_as("insert into boats (name) values ('a') returning id").fetch_one(tx) }} }}"#
        );
        let copy = Checkout::with_boat(&code, &[]);
        copy.fix().unwrap_err();
        let text = copy.linked_text();
        text.split_once("invalidates(")
            .and_then(|(_, rest)| rest.split('"').nth(1))
            .unwrap_or_default()
            .to_owned()
    });
}

#[test]
fn only_the_key_of_a_plain_insert_is_a_new_row() {
    let cases = [
        ("insert into boats (name) values ('a') returning id", "new_row"),
        (
            "insert into boats (name) values ('a') on conflict (name) do update set name = 'b' returning id",
            "new_row = false",
        ),
        ("update boats set name = 'b' where name = 'a' returning id", "new_row = false"),
    ];
    assert_cases(&cases, |statement| {
        let code = format!(
            r#"fn boat(id: i64) -> Result<Option<String>, Error> {{ query("select name from boats where id = ?").bind(id).fetch_optional(db) }}
            fn f() -> Result<i64, Error> {{ query_scalar("{statement}").fetch_one(db) }}"#
        );
        let schema = "create table boats (id integer primary key, name text unique);";
        let copy = Checkout::with_boat(&code, &[("migrations/1.sql", schema)]);
        copy.fix().unwrap_err();
        let text = copy.linked_text();
        let options = text.split_once("invalidates(").and_then(|(_, rest)| rest.split_once(")]"));
        options.and_then(|(all, _)| all.rsplit("], ").next()).unwrap_or_default().to_owned()
    });
}
