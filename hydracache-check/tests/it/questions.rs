//! The doubts that never fail the test by themselves. The summary lists them, and the fix mode asks.

use crate::editing::Checkout;
use crate::placement::places;
use crate::project::{Project, assert_cases, assert_contains, failures, listed, program};

const OFFERS: &str = include_str!("programs/offers.rs");
const CLOCK: &str = "clock_dependent_read";
const DELETE: &str = r#"fn end() { query("delete from offers").execute(db); }"#;

fn load(code: &str) -> String {
    format!(r#"fn load() {{ query("select title from offers"); {code} }}"#)
}

#[test]
fn a_read_of_the_clock_is_listed_and_passes() {
    let cases = [
        (r#"query("select 1 from offers where ends_at > now()")"#, "now()"),
        (r#"query("select 1 from offers where ends_at > CURRENT_TIMESTAMP")"#, "current_timestamp"),
        (r#"query("select 1 from offers where ends_at > datetime('now', '-1 day')")"#, "'now'"),
        (r#"query("select 1 from offers order by random() limit 1")"#, "random()"),
        (r#"query("select 1 from running")"#, "unixepoch()"),
        (r#"query(format!("select 1 from offers where {x} and ends_at > now()"))"#, "now()"),
        (r#"Expr::cust("current_date")"#, "current_date"),
        ("query.bind(chrono::Utc::now())", "Utc::now"),
        ("filter(ends_at.gt(diesel::dsl::now))", "dsl::now"),
        ("self.clock.now()", "now()"),
        ("fn seconds() { UNIX_EPOCH.elapsed() } seconds()", "elapsed()"),
        ("rand::rng().random_range(0..9)", "rand::rng"),
    ];
    let view = "create view running as select * from offers where ends_at > unixepoch()";
    for (code, clock) in cases {
        let project = Project::with_store(&load(code), view);
        assert_eq!(listed(project.with_offers(), CLOCK), format!("offer (`{clock}`)"), "{code}");
        assert_eq!(failures(project.with_offers()), "");
    }
}

#[test]
fn other_uses_of_time_are_no_clock() {
    let cases = [
        "let started = Instant::now();",
        "let now = 5; query.bind(now)",
        r#"query("select unixepoch(ends_at), date(ends_at) from offers")"#,
        r#"query("update clicks set count = unixepoch()")"#,
    ];
    assert_cases(&cases.map(|code| (code, "")), |code| {
        listed(Project::with_store(&load(code), "").with_offers(), CLOCK)
    });
}

#[test]
fn the_fix_mode_asks_before_the_first_tag_of_such_a_read() {
    let store = format!("{} {DELETE}", load("Utc::now()"));
    let copy = Checkout::of("offers", OFFERS, &[("store/lib.rs", &store)]);
    let report = copy.fix().unwrap_err();
    assert_contains(&report, "`offer` uses `Utc::now`, so its result changes without a write");
    assert_contains(&report, "\n  fix: remove `#[cached]` from `offer`, and cache only a part");
    assert_contains(&report, r#"add `.allow_clock("offer", "why")`"#);
    assert!(!report.contains("offers.rows"), "{report}");
    assert_eq!(copy.linked_text(), OFFERS);
}

#[test]
fn a_ttl_closure_or_an_exception_answers() {
    let project = Project::with_store(&format!("{} {DELETE}", load("Utc::now()")), "");
    let allowed = || project.with_offers().allow_clock("offer", "may lag");
    assert_eq!([listed(allowed(), CLOCK), listed(allowed(), "unneeded_exception")], ["", ""]);
    assert_contains(
        &failures(allowed()),
        "`offer` [missing_invalidation]\n  fix: add `#[hydracache::invalidates",
    );

    let with_end = load("Utc::now()").replace("load", "load_with_end");
    let project = Project::with_store(&format!("{with_end} {DELETE}"), "");
    assert_contains(
        &failures(project.with_offers()),
        "`until_its_end` [missing_invalidation]\n  fix: add `#[hydracache::invalidates",
    );
}

#[test]
fn a_cached_caller_that_compares_with_the_clock_is_no_answer() {
    let store = format!(
        r#"fn load_part() {{ query("select ends_at from offers"); }} {DELETE}
        fn load_whole() {{ programs::offers::part(1) > Utc::now() }}"#
    );
    assert_contains(&failures(Project::with_store(&store, "").with_offers()), "`whole` uses `Utc::now`");
}

#[test]
fn each_clock_is_one_question_however_many_writes_concern_it() {
    let store = format!(
        r#"{} {DELETE} fn hide() {{ query("update offers set title = ''").execute(db); }}
        fn load_part() {{ query("select 1 from offers where ends_at > now()"); }}"#,
        load("Utc::now()")
    );
    let report = failures(Project::with_store(&store, "").with_offers());
    for question in ["`offer` uses `Utc::now`", "`part` uses `now()`", "see the question about `offer` above"]
    {
        assert_eq!(report.matches(question).count(), 1, "{report}");
    }
}

#[test]
fn advice_for_several_functions_is_printed_once() {
    let write = |name| {
        format!(
            "async fn {name}() -> Result<(), Box<dyn std::error::Error>> {{ query(\"delete from boats\").execute(db).await }}\n"
        )
    };
    let project = Project::with_code(&["a", "b", "c"].map(write).concat());
    let report = failures(program("boats").directory(project.path()));
    assert_eq!(report.matches("Return `Box<dyn Error + Send + Sync>`").count(), 1, "{report}");
    let repeated = "\n  as for `a`: the attribute is `#[hydracache::invalidates(tags = [\"boats.rows\"])]`\n";
    assert_eq!(report.matches(repeated).count(), 2, "{report}");
}

#[test]
fn the_first_run_asks_what_the_next_would_with_the_new_lines() {
    let code = r#"fn boat(id: i64) { query("select name, views from boats where id = ?").bind(id).fetch_all(db) }
        fn sink(id: i64) { query("delete from boats where id = ?").bind(id).execute(db); }
        fn view(id: i64) { query("update boats set views = views + 1 where id = ?").bind(id).execute(db); }
        fn clear(table: &str) { query(format!("delete from {table}")).execute(db); }"#;
    let copy = Checkout::with_boat(code, &[]);
    let report = copy.fix().unwrap_err();
    let line_of = |text: &str| copy.linked_text().lines().position(|line| line.contains(text)).unwrap() + 1;
    let question = format!(
        r#"boats.rs:{}: `view` updates `boats.views`, but does not invalidate `boat` [missing_invalidation]
  this is a counter or a time. If it changes with each read, an invalidation leaves no hits [counter_write]
  fix, if it may lag: add `#[hydracache::invalidates(tags = ["boats.id:{{id}}"], within = "10s")]` to `view`
  or, if it may lag until the `ttl`: add `.allow_column("boats.views", "why")` to the check, and a `ttl` to `boat`
  or, if it must be exact: add `#[hydracache::invalidates(tags = ["boats.id:{{id}}"])]` to `view`
if a stale value"#,
        line_of("fn view")
    );
    assert_contains(&report, &question);
    assert_contains(
        &report,
        &format!("boats.rs:{}: `clear` has a write that is not understood", line_of("fn clear")),
    );
    assert!(!report.contains("`sink` deletes"), "{report}");
}

#[test]
fn a_read_that_writes_is_listed_and_passes() {
    let cases = [
        (
            r#"query("insert into offers (title) values (?)"); query("select count(*) from offers")"#,
            "position",
        ),
        (r#"query("select id from offers"); query("delete from clicks")"#, "position"),
        (r#"query("select title, nextval('numbers') from offers")"#, "position"),
        (r#"query("select title, next value for numbers from offers")"#, "position"),
        (r#"query("select title from offers"); diesel::select(nextval("numbers"))"#, "position"),
        (r#"query("select title, currval('numbers') from offers")"#, ""),
    ];
    assert_cases(&cases, |body| {
        let project = Project::with_store(&format!("fn add_and_read() {{ {body}; }}"), "");
        failures(project.with_offers()) + &listed(project.with_offers(), "write_in_read")
    });
}

#[test]
fn the_fix_mode_asks_about_such_a_read_until_an_exception_answers() {
    let store = (
        "store/lib.rs",
        r#"fn add_and_read() { query("select id from offers"); query("delete from offers").execute(db); }"#,
    );
    let report = Checkout::of("offers", OFFERS, &[store]).fix().unwrap_err();
    assert_contains(&report, "a hit skips the write in `position` [write_in_read]\n");
    assert_contains(&report, r#"add `.allow_pair("position", "position", "why")` to the check"#);
    for answer in ["pair position position", "write add_and_read", "read position"] {
        let summary = Checkout::of("offers", OFFERS, &[store, ("exception.txt", answer)]).fix().unwrap();
        assert!(!summary.contains("on a miss") && !summary.contains("not needed"), "{summary}");
    }
}

#[test]
fn a_helper_that_would_invalidate_its_own_loader_is_a_question() {
    let fix_with = |own_table: &str| {
        let store = format!(
            r#"fn add_and_read() {{ ensure(); query("select count(*) from {own_table}"); }}
            fn ensure() {{ query("insert into offers (id) values (1) on conflict do nothing").execute(db); }}
            fn load() {{ query("select count(*) from offers"); }}"#
        );
        let answer = ("exception.txt", "pair position position");
        let copy = Checkout::of("offers", OFFERS, &[("store/lib.rs", &store), answer]);
        (copy.fix().unwrap_err(), copy.text("store/lib.rs").contains("invalidates"))
    };
    let (report, is_written) = fix_with("offers");
    assert!(!is_written, "{report}");
    assert_contains(
        &report,
        "`position` calls `ensure` and reads its table, so an attribute may invalidate each of those loads [no_safe_place]\n  \
         fix: remove `#[cached]` from `position`, and run the fix mode again\n  \
         or, if few loads call it: add `#[hydracache::invalidates(tags = [\"offers.rows\"])]` to `ensure`",
    );
    assert!(fix_with("clicks").1);
}

#[test]
fn a_pasted_attribute_answers_that_question() {
    let released = include_str!("programs/released/v0_1_32.rs");
    let copy = Checkout::of("released/v0_1_32", released, &[("exception.txt", "pair lamp lamp")]);
    // Another read's computed key may hide the column that `ward` selects by.
    let report = copy.prune().unwrap_err();
    assert_contains(&report, "changed the attributes of `ward`, `rename_ward`\n");
    assert!(!report.contains("add_desk"), "{report}");
}

#[test]
fn an_exception_for_its_table_or_column_answers_too() {
    let store =
        r#"fn add_and_read() { query("select id from offers"); query("update clicks set count = 1"); }"#;
    let project = Project::with_store(store, "");
    let writers = |check| listed(check, "write_in_read");
    assert_eq!(writers(project.with_offers().allow_table("clicks", "why")), "");
    assert_eq!(writers(project.with_offers().allow_column("clicks.count", "why")), "");
    assert_eq!(writers(project.with_offers().allow_column("clicks.offer_id", "why")), "position");
}

#[test]
fn a_write_that_waits_after_its_commit_is_a_question() {
    let cases = [
        ("async fn f() { WRITE.await; client.post(url).send().await; }", "f?"),
        ("async fn f() { WRITE.await; job().await; } async fn job() { pack().await; }", "f?"),
        ("async fn f() { WRITE.await; bucket.upload(file).await; }", "f?"),
        ("fn f() { WRITE; thread::sleep(pause); }", "f?"),
        ("fn f() { db.transaction(|db| WRITE); Command::new(name).output(); }", "f?"),
        ("async fn f() { for id in ids { mail(id).await; WRITE.await; } }", "f?"),
        ("async fn f() { WRITE.await; mail().await; let tx = db.begin().await; tx.commit().await; }", "f?"),
        (
            "async fn f() { let tx = db.begin().await; inner(&mut tx).await; tx.commit().await; mail().await; }
            async fn inner(db: &mut PgConnection) { WRITE.await; }",
            "f?",
        ),
        ("async fn f() { WRITE.await; reqwest::get(url).await; }", "f?"),
        ("async fn f() { db.call(|db| WRITE).await; }", "f"),
        ("async fn f() { (|| async { WRITE.await }).retry(policy).in_current_span().await; }", "f"),
        ("async fn f() { limited(WRITE).await; } async fn limited(work: impl Future) { pause().await; work.await }", "f"),
        ("async fn f() { if ok { WRITE.await; return; } sleep(pause).await; }", "f"),
        ("async fn f() { mail().await; WRITE.await; }", "f"),
        ("async fn f() { let tx = db.begin().await; WRITE.await; mail().await; tx.commit().await; }", "f"),
        ("async fn f() { WRITE.await;\n tokio::spawn(async { mail().await }); }", "f"),
        (r#"async fn f() { WRITE.await; query("select 1").fetch_one(db).await; state.lock().await; }"#, "f"),
        ("async fn f() { write().await; mail().await; } async fn write() { WRITE.await; }", "write"),
    ];
    assert_cases(&cases, places);
}

#[test]
fn that_question_offers_a_new_function_and_the_attribute() {
    let project =
        Project::with_code(r#"async fn f() { query("delete from boats").execute(db).await; mail().await; }"#);
    assert_contains(
        &failures(program("boats").directory(project.path())),
        "`f` waits for `mail` after its commit, so reads would stay stale until it returns [late_invalidation]\n  \
         fix: move the write and its commit to a new function, and run the fix mode again\n  \
         or, if reads may lag that long: add `#[hydracache::invalidates(tags = [\"boats.rows\"])]` to `f`",
    );
    assert_eq!(listed(program("lamps"), "late_invalidation"), "flicker (after `sleep`)");
    assert_eq!(failures(program("lamps")), "");
}

#[test]
fn the_plain_caller_of_a_macros_write_gets_the_attribute() {
    let made = "macro_rules! make { ($name:ident) => { fn $name() { WRITE; } } } make!(write);";
    let cases = [("fn f() { write(); }", "f"), ("fn routes() { post(write); }", "write?")];
    assert_cases(&cases, |code| places(&format!("{made} {code}")));
}

#[test]
fn an_advisory_lock_is_listed() {
    let cases = [
        (r#"query("select pg_advisory_lock($1)")"#, "f"),
        (r#"query("SELECT pg_try_advisory_xact_lock(7)")"#, "f"),
        (r#"query("select get_lock('mail', 10)")"#, "f"),
        (r#"sqlx::postgres::PgAdvisoryLock::new("mail")"#, "f"),
        (r#"query("select pg_advisory_unlock($1)")"#, ""),
    ];
    assert_cases(&cases, |code| {
        listed(Project::with_code(&format!("fn f() {{ {code} }}")).with_club(), "advisory_lock")
    });
}

#[test]
fn only_a_caller_that_inherits_nothing_outlives_a_ttl_closure() {
    let store = format!(
        r#"fn load_with_end() {{ query("select 1 from offers where ends_at > now()"); }} {DELETE}
        fn load() {{ programs::offers::until_its_end(1) }} fn load_whole() {{ programs::offers::until_its_end(1) }}"#
    );
    let project = Project::with_store(&store, "");
    assert_contains(&failures(project.with_offers()), "fix: remove `inherit_ttl = false` from `offer`");
    assert_eq!(listed(project.with_offers(), CLOCK), "offer (`now()`)");
}

#[test]
fn a_write_in_a_macro_that_is_only_partly_expanded_is_reported() {
    let code = "macro_rules! make { ($name:ident) => { paste! { fn [<clear_ $name>]() { WRITE; } } } } impl Store { make!(all); }";
    assert_eq!(places(code), "make?");
}
