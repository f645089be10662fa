//! What each exception allows, and the mistakes in exceptions.

use crate::project::{Project, assert_contains, failures, listed, pairs};

#[test]
fn an_exception_allows_only_its_subject() {
    let project = Project::with_code(
        r#"fn visit() { query("update users set visits = 1"); }
        fn edit() { query("update users set visits = 1, name = 'a'"); }
        fn wipe() { query("delete from users"); cache.invalidate_tag("user:1"); }"#,
    );
    let check = || project.with_club();
    assert_eq!(pairs(check()), "visit>card edit>card edit>members wipe>session");
    assert_eq!(pairs(check().allow_column("users.visits", "why")), "edit>card edit>members wipe>session");
    assert_eq!(
        pairs(check().allow_pair("edit", "club::card", "why")),
        "visit>card edit>members wipe>session"
    );
    assert_eq!(pairs(check().allow_table("public.Users", "why")), "wipe>session");
    assert_eq!(pairs(check().allow_read("card", "why")), "edit>members wipe>session");
    assert_eq!(pairs(check().allow_write("crate::edit", "why")), "visit>card wipe>session");
    assert_eq!(pairs(check().skip_path(project.path().join("app"), "why")), "");
}

#[test]
fn an_exception_for_one_caller_hides_no_other() {
    let project = Project::with_code(
        r#"fn write(tx: Transaction) { query("delete from badges"); }
        fn one() { write(tx); tx.commit(); } fn two() { write(tx); tx.commit(); } fn both() { one(); two(); }"#,
    );
    assert_eq!(pairs(project.with_club().allow_pair("one", "page", "why")), "two>page");
    assert_eq!(pairs(project.with_club().allow_write("two", "why")), "one>page");
    assert_eq!(pairs(project.with_club().allow_pair("write", "page", "why")), "");
}

#[test]
fn each_wrong_exception_has_its_own_error() {
    let project = Project::of(&[
        ("app/lib.rs", r#"mod a { fn save() { query("delete from badges"); } } mod b { fn save() {} }"#),
        ("docs/notes.txt", ""),
    ]);
    let check = || project.with_club();
    for (wrong, error) in [
        (
            check().allow_write("ave", "why"),
            "`.allow_write(\"ave\", ..)` has an unknown name: there is no function `ave`",
        ),
        (check().allow_pair("page", "a::save", "why"), "there is no cached function `a::save`"),
        (check().allow_table("user", "why"), "there is no table `user`"),
        (check().allow_column("users.age", "why"), "there is no column `users.age`"),
        (
            check().allow_column("visits", "why"),
            "has no table [invalid_exception]\n  fix: write `table.column`",
        ),
        (
            check().allow_write("save", "why"),
            "has an ambiguous name: `save` [invalid_exception]\n  fix: write `a::save` or `b::save`",
        ),
        (check().allow_write("a::save", " "), "has no reason"),
        (check().allow_clock("a::save", "why"), "there is no cached function `a::save`"),
        (project.alone().skip_path("gone", "why"), "has an unknown path"),
        (check().directory("gone"), "`.directory(\"gone\")` cannot be read"),
    ] {
        assert_contains(&failures(wrong), error);
    }
}

#[test]
fn an_exception_that_is_not_needed_is_only_listed() {
    let project = Project::of(&[("app/lib.rs", "fn save() {}"), ("docs/notes.txt", "")]);
    let check = || project.with_club();
    for (needless, name) in [
        (check().allow_write("save", "why"), "allow_write"),
        (check().allow_pair("save", "card", "why"), "allow_pair"),
        (check().allow_read("card", "why"), "allow_read"),
        (check().allow_clock("card", "why"), "allow_clock"),
        (check().allow_table("users", "why"), "allow_table"),
        (check().allow_column("users.name", "why"), "allow_column"),
        (check().allow_no_schema("why"), "allow_no_schema"),
        (check().skip_path(project.path().join("docs"), "why"), "skip_path"),
    ] {
        assert_eq!(failures(needless.clone()), "");
        assert_contains(&listed(needless, "unneeded_exception"), name);
    }
}
