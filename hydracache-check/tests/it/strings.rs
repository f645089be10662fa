//! Which string a variable holds.

use crate::project::{Project, assert_cases};

fn facts_of(code: &str) -> String {
    Project::with_code(&code.replace("DELETE", r#"query(format!("delete from {table}"))"#)).facts()
}

#[test]
fn a_loop_over_a_written_list_is_a_choice_of_strings() {
    let cases = [
        r#"fn f() { for table in ["a", "b"] { DELETE; } }"#,
        r#"fn f() { for &table in &["a", "b"] { DELETE; } }"#,
        r#"fn f() { let all = vec!["a", "b"]; for table in all.iter() { DELETE; } }"#,
        r#"const B: &str = "b"; const ALL: &[&str] = &["a", B]; fn f() { for table in ALL { DELETE; } }"#,
        r#"fn f() { for (at, table) in ["a", "b"].iter().rev().enumerate() { DELETE; } }"#,
        r#"fn f() { for (table, days) in [("a", 1), ("b", 2)] { DELETE; } }"#,
        r#"static ALL: [&str; 2] = ["a", "b"]; fn f() { ALL.iter().try_for_each(|table| DELETE) }"#,
    ];
    assert_cases(&cases.map(|code| (code, "deletes a, deletes b")), facts_of);
}

#[test]
fn a_list_that_may_have_other_elements_is_no_choice() {
    let cases = [
        r#"fn f() { for table in ["a", other] { DELETE; } }"#,
        r#"fn f() { let mut all = vec!["a"]; all.push(other); for table in all { DELETE; } }"#,
        r#"fn f() { for table in ["a"].iter().chain(others) { DELETE; } }"#,
        r#"fn f() { for mut table in ["a"] { table = other; DELETE; } }"#,
    ];
    assert_cases(&cases.map(|code| (code, "unknown write")), facts_of);
}

#[test]
fn a_let_behind_a_cfg_or_in_a_macro_hides_nothing() {
    let cases = [
        r#"fn f() { #[cfg(not(feature = "x"))] let table = "a"; #[cfg(feature = "x")] let table = "b"; DELETE; }"#,
        r#"macro_rules! note { () => { let table = "b"; } } fn f() { let table = "a"; note!(); DELETE; }"#,
    ];
    assert_cases(&cases.map(|code| (code, "deletes a, deletes b")), facts_of);
}
