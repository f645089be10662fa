//! Which fix is printed, and for which function. The services in `tests/services` run the fixes.

use crate::project::{Project, assert_cases, assert_contains, failures, program, stale_in_club};

fn first_fix(code: &str) -> String {
    let report = failures(Project::with_code(code).with_club());
    let mut lines = report.lines().skip_while(|line| !line.starts_with("  fix: "));
    let first = lines.next().unwrap_or_default().trim_start_matches("  fix: ");
    lines.take_while(|line| line.starts_with("    ")).fold(first.to_owned(), |fix, line| fix + &line[3..])
}

#[test]
fn a_fix_has_an_id_only_if_the_changed_row_holds_it() {
    let cases = [
        (
            r#"query("delete from sessions")"#,
            r#"add `#[hydracache::invalidates(tags = ["session:{<the row's id>}"])]` to `f`"#,
        ),
        (
            r#"query("insert into users values (1)")"#,
            r#"add `#[hydracache::invalidates(tags = ["users_of:{<the row's team_id>}"])]` to `f`"#,
        ),
        (
            r#"query("update badges set user_id = 2")"#,
            r#"add `#[hydracache::invalidates(tags = ["badges_of:{<the row's new user_id>}", "badges_of:{<the row's old user_id>}"])]` to `f`"#,
        ),
        (
            r#"query("update users set team_id = 2"); cache.invalidate_tag("user:1")"#,
            r#"add `#[hydracache::invalidates(tags = ["users_of:{<the row's new team_id>}"])]` to `f`"#,
        ),
        (
            r#"query("delete from users"); cache.invalidate_tag("user:1")"#,
            r#"add `#[hydracache::invalidates(tags = ["sessions"])]` to `f`"#,
        ),
        (
            r#"query("delete from teams"); cache.invalidate_tag("team:1")"#,
            r#"add `"team:*"` to the tags of `card`"#,
        ),
        // `card` is private, so `all(card)` would not compile.
        (
            r#"query("delete from teams")"#,
            r#"add `#[hydracache::invalidates(tags = ["teams:*"])]` to `f` and add `"teams:*"` to the tags of `card`"#,
        ),
    ];
    assert_cases(&cases, |body| first_fix(&format!("fn f() {{ {body}; }}")));
}

#[test]
fn the_caller_that_commits_gets_the_fix() {
    let cases = [
        ("&mut Transaction<'_, Sqlite>", "commits>page"),
        ("&mut Tx", "commits>page"),
        ("&mut UnitOfWork", "commits>page"),
        ("&mut SqliteConnection", "commits>page"),
        ("impl SqliteExecutor<'_>", "commits>page"),
        ("&SqlitePool", "write>page"),
        ("&mut SqlxTransaction<'_, Sqlite>", "write>page"),
    ];
    assert_cases(&cases, |parameter| {
        let argument = if parameter == "&SqlitePool" { "&pool" } else { "&mut tx" };
        stale_in_club(&format!(
            r#"type Tx = sqlx::Transaction<'static, Sqlite>;
            struct UnitOfWork(Tx);
            fn write(db: {parameter}) {{ query("delete from badges"); }}
            fn between(db: {parameter}) {{ write(db); }}
            fn commits() {{ between({argument}); tx.commit(); }}
            fn handler() {{ commits(); }}"#
        ))
    });
}

#[test]
fn a_db_cache_transaction_gets_the_tag() {
    let fix = r#"call `work.invalidates_tag(Tag::entity("badges_of", <the row's user_id>))` in `f`"#;
    let cases = [
        (
            r#"fn f() { let mut work = db.begin(&pool).await?; query("delete from badges"); work.commit(); }"#,
            fix,
        ),
        (r#"fn f() { db.transaction(conn, |conn, work| query("delete from badges")); }"#, fix),
    ];
    assert_cases(&cases, first_fix);
}

#[test]
fn only_the_first_step_of_a_cascade_has_an_exact_fix() {
    let schema = "create table owners (id primary key, club references clubs on delete cascade);
        create table badges (user_id references owners on delete cascade)";
    for (table, is_exact) in [("owners", true), ("clubs", false)] {
        let code = format!(r#"fn f() {{ query("delete from {table}"); }}"#);
        let report = failures(Project::of(&[("1.sql", schema), ("lib.rs", &code)]).with_club());
        assert!(report.contains("does not invalidate `page`"), "{report}");
        assert_eq!(report.contains("badges_of:{<the row's user_id>}"), is_exact, "{report}");
    }
}

#[test]
fn a_count_gets_the_wildcard_instead_of_its_write_getting_the_collection() {
    assert_contains(&failures(program("count")), "  fix: add `\"ticket:*\"` to the tags of `sold`\n");
}

#[test]
fn a_write_has_one_finding_with_one_attribute() {
    let report = failures(Project::with_code(r#"fn f() { query("delete from users"); }"#).with_club());
    assert_eq!(report.matches("\n  fix: ").count(), 1, "{report}");
    assert_contains(
        &report,
        "`f` deletes from `users`, but does not invalidate `card`, `members` [missing_invalidation]\n",
    );
    assert_contains(&report, r#"  fix: add `#[hydracache::invalidates(tags = ["sessions", "#);
}

fn with_boats(code: &str) -> String {
    failures(program("boats").directory(Project::with_code(code).path()))
}

#[test]
fn a_counter_gets_a_question_with_all_answers() {
    assert_contains(
        &with_boats(r#"fn f() { query("update boats set views = views + 1, seen_at = now()"); }"#),
        r#"
  fix, if it may lag: add `#[hydracache::invalidates(tags = ["boats.rows"], within = "10s")]` to `f`
    and add `"boats.rows"` to the tags of `boat`
  or, if it may lag until the `ttl`: add `.allow_column("boats.seen_at", "why").allow_column("boats.views", "why")` to the check, and a `ttl` to `boat`
  or, if it must be exact: add `#[hydracache::invalidates(tags = ["boats.rows"])]` to `f`
    and add `"boats.rows"` to the tags of `boat`"#,
    );
}

#[test]
fn only_a_write_that_does_nothing_else_is_a_counter() {
    const DIESEL: &str =
        "table! { boats { id -> Integer, name -> Text, views -> Integer, seen_at -> Text } }";
    const SEA_ORM: &str = r#"mod boat { use sea_orm::entity::prelude::*;
        #[derive(DeriveEntityModel)] #[sea_orm(table_name = "boats")]
        pub struct Model { #[sea_orm(primary_key)] id: i32, name: String, views: i32, seen_at: String } }"#;
    let cases = [
        ("", r#"query("update boats b set views = b.views + 1 where id = $1")"#, true),
        ("", r#"query("update boats set seen_at = datetime('now')")"#, true),
        ("", r#"query("update boats set views = views + $1")"#, true),
        ("", r#"query("update boats set views = views + 1, name = $1")"#, false),
        ("", r#"query("update boats set views = views + 1"); query("delete from boats")"#, false),
        (DIESEL, "diesel::update(boats::table).set(boats::views.eq(boats::views + 1)).execute(db)", true),
        (DIESEL, "diesel::update(boats::table).set(boats::views.eq(boats::views + batch)).execute(db)", true),
        (DIESEL, "diesel::update(boats::table).set(boats::seen_at.eq(now)).execute(db)", true),
        (DIESEL, "diesel::update(boats::table).set(boats::views.eq(0)).execute(db)", false),
        (
            SEA_ORM,
            "boat::Entity::update_many().col_expr(boat::Column::Views, Expr::col(boat::Column::Views).add(1)).exec(db)",
            true,
        ),
        (
            SEA_ORM,
            "boat::ActiveModel { seen_at: Set(Utc::now()), ..Default::default() }.update(db).await",
            true,
        ),
        (SEA_ORM, "boat::ActiveModel { name: Set(name), ..Default::default() }.update(db).await", false),
    ];
    for (declarations, write, is_counter) in cases {
        let report = with_boats(&format!("{declarations} async fn f() {{ {write}; }}"));
        let first = if is_counter {
            "`boat` [missing_invalidation]\n  this is a counter or a time"
        } else {
            "`boat` [missing_invalidation]\n  fix: add `#["
        };
        assert!(report.contains(first), "{write}\n{report}");
    }
}

#[test]
fn a_tag_with_the_text_of_a_fix_fails() {
    let code = r#"fn f() { query("delete from sessions"); cache.invalidate_tag("session:<the row's id>"); }"#;
    assert_eq!(
        failures(Project::with_code(code).with_club()),
        "app/lib.rs:1: `f` has the tag `session:<the row's id>`, which has no id [placeholder_in_tag]\n  \
         fix: replace the part in angle brackets with a placeholder, such as `{id}`"
    );
}

#[test]
fn a_fix_has_all_only_if_its_path_is_certain() {
    let report = failures(program("split"));
    assert_contains(&report, "all(crate::programs::split::Kiln::heat)");
    assert!(!report.contains("reads::Kiln"), "{report}");
    assert_contains(&report, r#"add `"kilns:*"` to the tags of `Kiln::count`"#);
}

#[test]
fn a_write_with_an_argument_like_that_of_a_tag_by_hand_gets_that_tag_first() {
    let cases = [
        (
            "sign: &str",
            "insert into sailings (minute) values (?)",
            "fix, if `sign` is the read's `sign`: add `#[hydracache::invalidates(tags = [\"timetable:{sign}\"])]` to `f`",
        ),
        // The argument is the key of the changed row.
        (
            "sign: i64",
            "delete from sailings where id = ?",
            "fix: add `#[hydracache::invalidates(tags = [\"sailings:*\"])]` to `f`",
        ),
    ];
    for (argument, sql, fix) in cases {
        let project =
            Project::with_code(&format!("fn f({argument}) {{ query({sql:?}).bind(sign).execute(db); }}"));
        assert_contains(&failures(program("timetable").directory(project.path())), fix);
    }
    assert_eq!(failures(program("timetable")), "", "`cancel` has followed that advice");
}
