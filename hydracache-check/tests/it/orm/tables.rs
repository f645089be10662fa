//! What the check finds in each function in `cases/`.
//!
//! A `// =>` comment says what the next function reads (`R`), inserts (`I`), updates (`U`) and deletes (`D`).
//! A table without a list stands for all its columns. `?read` and `?write` mean "not understood".

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use crate::project::assert_cases;

#[test]
fn diesel_queries_give_their_tables_and_columns() {
    assert_comments("with_diesel");
}

#[test]
fn sea_orm_queries_give_their_tables_and_columns() {
    assert_comments("with_sea_orm");
}

#[test]
fn a_macro_is_expanded_or_listed() {
    assert_comments("macros");
}

#[test]
fn tables_outside_the_source_are_not_understood() {
    assert_comments("foreign_tables");
}

#[test]
fn a_program_without_an_orm_has_only_its_strings() {
    assert_comments("no_orm");
}

fn assert_comments(case: &str) {
    let path = format!("tests/it/orm/cases/{case}.rs");
    let text = fs::read_to_string(&path).expect("the case exists");
    let mut cases = Vec::new();
    for (comment, code) in text.lines().zip(text.lines().skip(1)) {
        if let Some(expected) = comment.trim().strip_prefix("// =>") {
            cases.push((defined_by(code), expected.trim()));
        }
    }
    let mut found = BTreeMap::new();
    for (path, facts) in hydracache_check::queries().directory(path).tables() {
        found.insert(path.rsplit("::").next().unwrap_or_default().to_owned(), notation(&facts));
    }
    assert_cases(&cases, |name| found.get(name).cloned().unwrap_or_default());
    found.retain(|name, _| cases.iter().all(|(expected, _)| expected != name));
    assert_eq!(found, BTreeMap::new(), "these have no comment");
}

fn defined_by(code: &str) -> &str {
    let mut words = code.split(|letter: char| !letter.is_alphanumeric() && !"_!".contains(letter));
    words.find(|word| !["", "async", "fn", "inline"].contains(word) && !word.ends_with('!')).expect("a name")
}

fn notation(facts: &BTreeSet<String>) -> String {
    let mut tables = BTreeMap::<_, Vec<_>>::new();
    let mut doubts = Vec::new();
    for fact in facts {
        let (verb, object) = fact.split_once(' ').expect("two words");
        if verb == "unknown" {
            doubts.push(format!("?{object}"));
        } else {
            let mut names = object.split('.');
            tables
                .entry((verb[..1].to_uppercase(), names.next().unwrap_or_default()))
                .or_default()
                .extend(names);
        }
    }
    let tables = tables.into_iter().map(|((letter, table), columns)| {
        let is_whole = columns.contains(&"*") || letter == "I" || letter == "D";
        if is_whole {
            format!("{letter}:{table}")
        } else {
            format!("{letter}:{table}({})", columns.join(","))
        }
    });
    tables.chain(doubts).collect::<Vec<_>>().join(" ")
}
