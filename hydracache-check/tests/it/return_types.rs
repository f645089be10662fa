//! The fix mode writes `returns` where an attribute would not compile without it.

use crate::editing::Checkout;
use crate::project::{Project, assert_cases, assert_contains, failures, program};

const ALIASES: &str = include_str!("programs/aliases.rs");

/// What follows the tags in the attribute that the report gives for a method with this signature.
fn options_for(signature: &str) -> String {
    let project = Project::with_code(&format!(
        r#"type Maybe<T> = Result<Option<T>, Error>; type Twice<T> = Maybe<T>; type AppResult<T> = sqlx::Result<T>;
        struct SearchResult<T>(T);
        impl<T, const N: usize> Boats<T, N> {{ fn f{signature} {{ query("delete from boats").execute(db) }} }}"#
    ));
    let report = failures(program("boats").directory(project.path()));
    let (_, rest) = report.split_once(r#"["boats.rows"]"#).expect("a fix");
    rest[..rest.find(")]").expect("its end")].trim_start_matches(", ").to_owned()
}

#[test]
fn a_type_that_the_attribute_cannot_probe_gets_the_option() {
    let results = [
        "() -> Maybe<T>",
        "() -> Twice<Vec<T::Row>>",
        "() -> Maybe<[u8; N]>",
        "() -> Maybe<impl Display>",
        "() -> AppResult<impl IntoResponse>",
        "() -> diesel::QueryResult<T>",
    ];
    assert_cases(&results.map(|own| (own, r#"returns = "result""#)), options_for);
    let others =
        ["() -> T", "() -> <T as Table>::Row", "() -> Json<impl Serialize>", "() -> SearchResult<T>"];
    assert_cases(&others.map(|own| (own, r#"returns = "plain""#)), options_for);
}

#[test]
fn any_other_type_does_not() {
    let cases = [
        "()",
        "() -> Maybe<i64>",
        "() -> Result<T, Error>",
        "() -> Option<T>",
        "() -> (T, i64)",
        "() -> impl IntoResponse",
        "() -> Maybe<(Self, T)>",
        "<R>(row: R) -> Maybe<T>",
    ];
    assert_cases(&cases.map(|own| (own, "")), options_for);
}

#[test]
fn the_written_attributes_are_those_that_compile() {
    let is_written = |line: &&str| line.contains("#[hydracache::invalidates");
    let (_, writes) = ALIASES.split_once("type Maybe").expect("the first alias");
    let writes: Vec<_> =
        writes.lines().filter(|line| !is_written(line) && !line.starts_with("#[cached")).collect();
    let code = format!("fn boat(id: i64) {{ ferry(id) }}\ntype Maybe{}", writes.join("\n"));
    let copy = Checkout::with_boat(&code.replace("ferries", "boats"), &[]);
    copy.fix().unwrap_err();
    let text = copy.linked_text().replace("boats", "ferries");
    assert_eq!(
        text.lines().filter(is_written).collect::<Vec<_>>(),
        ALIASES.lines().filter(is_written).collect::<Vec<_>>()
    );
}

#[test]
fn such_an_attribute_follows_later_edits() {
    Checkout::of("aliases", ALIASES, &[]).prune().unwrap();

    let by_name =
        ALIASES.replace("select name from ferries where id", "select name from ferries where id + 1");
    let copy = Checkout::of("aliases", &by_name, &[]);
    copy.fix().unwrap_err();
    assert_contains(&copy.linked_text(), r#"["ferries.id:{id}", "ferries.rows"], returns = "plain")]"#);

    let copy = Checkout::of("aliases", &by_name, &[]);
    copy.prune().unwrap_err();
    assert_contains(&copy.linked_text(), r#"(tags = ["ferries.rows"], returns = "plain")]"#);
}
