//! Exact tags: which ones the fix mode writes, how each run proves them again, and wrong ids by hand.

use hydracache::Runtime;

use crate::editing::Checkout;
use crate::programs::blog_fixed::{self, Edit};
use crate::programs::sqlx;
use crate::project::{Project, assert_cases, assert_contains, failures, pairs, program};

const BLOG: &str = include_str!("programs/blog.rs");
const BLOG_FIXED: &str = include_str!("programs/blog_fixed.rs");

#[test]
fn the_fix_mode_writes_the_ids_that_it_can_prove() {
    let copy = Checkout::of("blog", BLOG, &[]);
    copy.fix().unwrap_err();
    assert_eq!(copy.linked_text(), BLOG_FIXED);
    assert_eq!(failures(program("blog_fixed")), "");
}

#[test]
fn an_exact_tag_invalidates_only_its_own_entry() {
    let writes: [fn(); 4] = [
        || blog_fixed::retitle_all(vec![Edit { article: 2 }, Edit { article: 0 }]),
        || blog_fixed::retitle(&Edit { article: 0 }, 1),
        || blog_fixed::retract(0),
        || assert_eq!(blog_fixed::publish("new"), Ok(0)),
    ];
    Runtime::isolated().sync_scope(|| {
        for write in writes {
            blog_fixed::title(0);
            blog_fixed::title(1);
            write();
            assert_eq!([0, 1].map(|id| blog_fixed::title::peek(id).is_some()), [false, true]);
        }
        blog_fixed::remarks(7);
        blog_fixed::answer(1, 2);
        assert!(blog_fixed::remarks::peek(7).is_none());
    });
}

#[test]
fn an_insert_that_ends_without_its_id_invalidates_a_missing_row() {
    Runtime::isolated().sync_scope(|| {
        assert_eq!(blog_fixed::title(0), None);
        sqlx::TIMES_OUT.set(true);
        assert_eq!(blog_fixed::publish("new"), Err(()));
        assert_eq!(blog_fixed::title::peek(0), None);
    });
}

#[test]
fn the_tag_for_a_lost_id_covers_no_other_write() {
    assert_contains(&failures(program("pens")), r#"fix: add `"pens.id:{id}"` to the tags of `pen`"#);
}

#[test]
fn a_sum_of_children_needs_the_tag_for_a_lost_id() {
    assert_contains(&failures(program("pens")), r#"fix: add `"refills.pen:?"` to the tags of `refills`"#);
}

/// The new tags after an edit, which is written as `old => new`.
fn added_after(edit: &str) -> String {
    let (old, new) = edit.split_once(" => ").expect("an edit");
    assert_contains(BLOG_FIXED, old);
    let edited = BLOG_FIXED.replace(old, new);
    let copy = Checkout::of("blog_fixed", &edited, &[]);
    if copy.fix().is_ok() {
        return String::new();
    }
    let fixed = copy.linked_text();
    let mut added: Vec<_> = fixed.split('"').collect();
    for known in edited.split('"') {
        if let Some(at) = added.iter().position(|part| *part == known) {
            added.remove(at);
        }
    }
    added.retain(|part| part.contains('.') && !part.contains([' ', '(']));
    added.sort_unstable();
    added.dedup();
    added.join(" ")
}

#[test]
fn each_run_proves_a_written_id_again() {
    let cases = [
        ("title = ? where => title = upper(?) where", ""),
        // The write changes.
        (".bind(other).bind(edit.article) => .bind(0).bind(other)", "articles.id:{other}"),
        (".bind(edit.article) => .bind(edit.article + 1)", "articles.id"),
        ("title = ? where id = ? => title = ? where author = ?", "articles.id"),
        ("retitle(edit: &Edit => retitle(edit: &mut Edit", "articles.id"),
        ("for edit in edits { => for edit in load(edits) {", "articles.id"),
        ("retitle_all(edits: => retitle_all(mut edits:", "articles.id"),
        (
            "for id in r#type { => for (id, _) in &readers.0 {",
            "articles.id:{each.0} remarks.article:{each.0}",
        ),
        ("retitle_all(edits: => retitle_all(each: i64, edits:", "articles.id"),
        // Another loop is its author's business.
        ("for each in edits.iter() { => for each in load(&edits) {", ""),
        // The read changes.
        ("load_remarks(article) => load_remarks(article + 1)", "remarks.rows"),
        ("from remarks where article = ? => from remarks where article = ? or id = 1", "remarks.rows"),
        // The schema changes.
        ("labels (name text => labels (name citext", "labels.rows"),
        // The function gets a second insert, or may fail after its insert.
        (
            r#"query_scalar(" => query("insert into articles values (1)").execute(); query_scalar(""#,
            "articles.id",
        ),
        (
            r#"query_scalar("insert into articles (title) values (?) returning id").bind(title).fetch_one() => let id = query_scalar("insert into articles (title) values (?) returning id").fetch_one()?; log()?; Ok(id)"#,
            "articles.id",
        ),
    ];
    assert_cases(&cases, added_after);
}

#[test]
fn the_function_that_commits_gets_its_own_argument() {
    let code = r#"fn erase(tx: &mut Transaction, id: i64) { query("delete from remarks where article = ?").bind(id).execute(tx); }
        fn f(article: i64) { let mut tx = db.begin(); erase(&mut tx, article); tx.commit(); }"#;
    let report = failures(program("blog_fixed").directory(Project::with_code(code).path()));
    assert_contains(
        &report,
        r#"add `#[hydracache::invalidates(tags = ["remarks.article:{article}"])]` to `f`"#,
    );
}

#[test]
fn a_written_attribute_does_not_count_in_a_transaction_that_is_added_later() {
    let cases = [
        ("fn f(id: i64) { retract(id); }", ""),
        (
            r#"fn f(id: i64) { execute("begin"); retract(id); execute("commit"); }"#,
            "f>remarks f>title f>titles",
        ),
    ];
    assert_cases(&cases, |code| {
        let project = Project::with_code(&format!("use programs::blog_fixed::*; {code}"));
        pairs(program("blog_fixed").directory(project.path()))
    });
}

#[test]
fn a_write_that_must_move_gets_no_id() {
    let code = r#"fn f(id: i64) { spawn(async move { query("delete from remarks where article = ?").bind(id).execute(db) }); }"#;
    let report = failures(program("blog_fixed").directory(Project::with_code(code).path()));
    assert_contains(&report, r#"(tags = ["remarks.article"])]` to a new function"#);
}

#[test]
fn a_tag_by_hand_with_another_argument_is_reported() {
    assert_eq!(pairs(program("bank")), "transfer>balance gift>balance set_pin>card relocate>branch");
    let report = failures(program("bank"));
    for (tag, bound, fix) in [
        ("balance:{from}", "to", "balance:{to}"),
        ("balance:{from.id}", "to.id", "balance:{to.id}"),
        ("card:{holder}", "card", "card:{card}"),
        ("branch:{id}", "code", "branch:{code}"),
    ] {
        let finding = format!("`{tag}` has the wrong id: the statement binds `{bound}` [wrong_id]\n");
        assert_contains(&report, &format!("{finding}  fix: add `#[invalidates(tags = [\"{fix}\"])]`"));
    }
}

#[test]
fn ids_that_may_be_equal_are_only_listed() {
    let listed = "  ids taken for equal: changed (`balance:{owner}` and `account.id`), \
        compared (`balance:{path}` and `account.id`), \
        same_name (`balance:{id}` and `account.id`) [unproved_id]";
    assert!(program("bank").report().unwrap_err().ends_with(listed));
}

#[test]
fn the_advice_has_an_id_only_from_a_binding() {
    let cases = [
        ("update accounts set cents = 1 where id = ?", "balance:{x}"),
        ("update accounts set cents = ?", "balance:{<the row's id>}"),
        ("delete from cards where id = ?", "card:{x}"),
        // The entity's id is not the table's key.
        ("delete from branches where code = ?", "branch:{x}"),
        ("delete from branches where id = ?", "branch:{<the row's code>}"),
    ];
    assert_cases(&cases, |sql| {
        let project = Project::with_code(&format!("fn f(x: i64) {{ query({sql:?}).bind(x).execute(db); }}"));
        let report = failures(program("bank").directory(project.path()));
        let fix = report.lines().find(|line| line.starts_with("  fix: ") && line.ends_with("to `f`"));
        let tags = fix.unwrap_or_default().split('"').filter(|part| part.ends_with('}'));
        tags.collect::<Vec<_>>().join(" ")
    });
}
