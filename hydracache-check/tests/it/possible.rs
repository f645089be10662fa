//! Dependencies that are only possible. The summary lists them, and the fix mode covers them.

use crate::editing::Checkout;
use crate::project::{Project, assert_cases, assert_contains, failures, listed, pairs};

const OFFERS: &str = include_str!("programs/offers.rs");
const HIDE: &str = r#"fn f() { query("update offers set hidden = 1").execute(db); }"#;
const LISTED: &str = "offer (after f; the fix mode covers it)";
const PART: &str = r#"fn load_part() { query("select hidden from offers"); }
    use programs::offers::part;"#;

#[track_caller]
fn assert_possible(store: &str, migration: &str) {
    let project = Project::with_store(store, migration);
    assert_eq!(failures(project.with_offers()), "", "{store}");
    assert_eq!(
        listed(project.with_offers(), "possibly_stale"),
        "offer (after f; the fix mode covers it)",
        "{store}"
    );
}

#[test]
fn a_read_may_use_what_an_unclear_call_uses() {
    let stores = r#"struct Offers; struct Drafts;
        impl Offers { async fn total(&self) { query("select hidden from offers"); } }
        impl Drafts { async fn total(&self) {} }"#;
    for call in [
        "stores.map(|store| store.total().await)",
        "for store in iter::repeat_with(make) { store.total().await }",
    ] {
        assert_possible(
            &format!(r#"{stores} {HIDE} fn load() {{ query("select 1 from clicks"); {call} }}"#),
            "",
        );
    }
}

#[test]
fn a_loose_piece_may_continue_a_statement() {
    for store in [
        r#"fn load() { let mut sql = if a { "select title from offers" } else { "select id from offers" };
            sql.push_str(" where hidden = 0"); }"#,
        r#"fn load() { visible("select title from offers") } fn visible(sql: &str) { [sql, " where hidden = 0"].concat() }"#,
        r#"fn load() { text() + " order by hidden" } fn text() -> String { "select title from offers".to_owned() }"#,
    ] {
        assert_possible(&format!("{store} {HIDE}"), "");
    }
}

#[test]
fn a_hole_after_an_insert_may_update() {
    assert_possible(
        r#"fn load() { query("select title from offers where id = ?").bind(id).fetch_one(db) }
        fn f() { query(format!("insert into offers (id, title) values (1, 'a') {tail}")).execute(db); }"#,
        "",
    );
}

#[test]
fn a_policy_may_read_other_tables_and_columns() {
    let load = r#"fn load() { query("select title from offers"); }"#;
    let policy = "create table shares (offer_id integer); create table offers (id integer primary key);
        create policy shared on offers for select
            using (hidden = 0 and exists (select 1 from shares s where s.offer_id = offers.id)) with check (true);";
    let unshare = r#"fn f() { query("delete from shares").execute(db); }"#;
    assert_possible(&format!("{load} {unshare}"), policy);
    assert_possible(&format!("{load} {HIDE}"), policy);
    let dropped =
        Project::with_store(&format!("{load} {unshare}"), &format!("{policy} drop policy shared on offers;"));
    assert_eq!(listed(dropped.with_offers(), "possibly_stale"), "");
}

#[test]
fn a_script_that_creates_a_table_may_change_others() {
    let store = r#"fn load() { query("select title from offers"); } fn f() { raw_sql(include_str!("job.sql")).execute(db); }"#;
    let possible_with = |script: &str| {
        listed(
            Project::of(&[("store/lib.rs", store), ("store/job.sql", script)]).with_offers(),
            "possibly_stale",
        )
    };
    assert_contains(&possible_with("create table copy (id integer); delete from offers;"), "offer (after f");
    assert_eq!(possible_with("create table offers (id integer); insert into offers values (1);"), "");
}

/// What fails and what is listed, if `offer` has this body.
fn stale_with(code: &str) -> String {
    let project = Project::with_store(&format!("{PART} {HIDE} fn load() {{ {code} }}"), "");
    let check = || project.with_offers().allow_read("part", "another test's");
    [pairs(check()), listed(check(), "possibly_stale")].concat()
}

#[test]
fn a_part_that_is_collected_into_a_join_set_is_possible() {
    let cases = [
        ("let all: JoinSet<_> = ids.map(|id| part(id)).collect();", LISTED),
        ("ids.map(part).collect::<tokio::task::JoinSet<_>>().join_all().await", LISTED),
        ("JoinSet::from_iter([async { part(1) }])", LISTED),
        ("let mut all = JoinSet::new(); all.extend(ids.map(|id| part(id)));", LISTED),
        (
            "fn all(work: Vec<BoxFuture>) { JoinSet::from_iter(work) } all(vec![Box::pin(async { part(1) })])",
            LISTED,
        ),
        ("let all: JoinSet<_> = ids.map(|id| tracked(async move { part(id) })).collect();", ""),
        ("let all: Vec<_> = ids.map(|id| part(id)).collect();", ""),
    ];
    assert_cases(&cases, stale_with);
}

#[test]
fn a_prefetch_in_a_detached_task_is_possible() {
    let cases = [
        ("tokio::spawn(async move { part(1) });", LISTED),
        ("let _ = std::thread::spawn(move || part(1));", LISTED),
        ("let _task = tokio::task::spawn_blocking(move || part(1));", LISTED),
        ("drop(tokio::spawn(async move { part::refresh(1) }));", LISTED),
        ("fn warm() { part(1); } tokio::spawn(async move { warm() });", LISTED),
        ("tokio::spawn(async move { tasks.spawn(async { part(1) }); });", LISTED),
        ("tokio::spawn(async move { part(2) }); part(1)", LISTED),
        ("tokio::spawn(async move { part(2) }); part::uncached(1)", "f>offer"),
        ("tokio::spawn(async move { part(1) }).await;", "f>offer"),
        ("let task = tokio::spawn(async move { part(1) }); wait_for(task)", "f>offer"),
        ("tokio::spawn(tracked(async move { part(1) }));", ""),
    ];
    assert_cases(&cases, stale_with);
}

#[test]
fn the_fix_mode_covers_both_kinds_of_task() {
    for code in [
        "thread::spawn(move || sender.send(state(id))); answer.recv()",
        "JoinSet::from_iter(ids.map(|_| state(id)))",
    ] {
        let worker = include_str!("programs/worker.rs");
        let worker = worker.replace("thread::spawn(move || state(id)).join().unwrap_or_default()", code);
        let copy = Checkout::of("worker", &worker, &[]);
        copy.fix().unwrap_err();
        assert_contains(&copy.linked_text(), "#[cached(tags = [\"jobs.rows\"])]\nfn on_plain_thread");
    }
}

#[test]
fn a_part_in_a_group_of_tasks_is_not_followed() {
    assert_eq!(stale_with("tasks.spawn(async move { part(1) });"), "f>offer");
    assert_eq!(stale_with("thread::scope(|scope| scope.spawn(|| part(1)).join());"), "f>offer");
    assert_eq!(stale_with("Handle::current().spawn(async move { part(1) }).await"), "f>offer");
    assert_eq!(
        stale_with("let task = Handle::current().spawn(async move { part(1) }); task.await"),
        "f>offer"
    );
    assert_contains(
        &stale_with("let task = Handle::current().spawn(async move { part(1) }); keep(task);"),
        "offer (after f",
    );
    for handle in ["Handle::current()", "let tasks: Handle = get(); tasks", "runtime.handle()"] {
        assert_contains(&stale_with(&format!("{handle}.spawn(async move {{ part(1) }});")), "offer (after f");
    }
    assert_contains(
        &stale_with("WARMER.get_or_init(|| Handle::current().spawn(async move { part(1) }));"),
        "offer (after f",
    );
    assert_contains(&stale_with("let work = || part(1); tokio::spawn(work).await"), "offer (after f");
    assert_eq!(stale_with("tasks.spawn(hydracache::nested::tracked(async move { part(1) }));"), "");
    assert_eq!(stale_with("let text = part(1); tokio::spawn(async move { render(text) }).await"), "");
}

#[test]
fn the_fix_mode_writes_the_tags_of_a_possible_dependency() {
    let store = format!(
        r#"fn load() {{ text() + " order by hidden" }} fn text() -> String {{ "select title from offers".into() }} {HIDE}"#
    );
    let copy = Checkout::of("offers", OFFERS, &[("store/lib.rs", &store)]);
    assert_contains(&copy.fix().unwrap_err(), "store/lib.rs: changed the attributes of `f`");
    assert_contains(
        &copy.linked_text(),
        r#"#[cached(ttl = "5m", inherit_ttl = false, tags = ["offers.rows"])]"#,
    );
}

#[test]
fn a_lookup_that_ends_with_a_check_may_have_a_fallback() {
    let insert = r#"fn f() { query("insert into offers values (1)").execute(db); }"#;
    let lookup = r#"query("select title from offers where id = ?").bind(id)"#;
    for rest in ["fetch_optional(db)?.or_else(built_in)", "fetch_all(db)?.into_iter().next()"] {
        assert_possible(&format!("{insert}\n fn load() {{ {lookup}.{rest}.ok_or(Missing) }}"), "");
    }
}

#[test]
fn a_join_through_an_alias_may_find_a_new_parent() {
    let store = r#"fn f() { query("insert into offers values (1)").execute(db); }
        fn click() { query("delete from clicks").execute(db); }
        fn load() { query("with c as (select offer_id as own from clicks) select title from c join offers o on o.id = c.own") }"#;
    let project = Project::with_store(store, "");
    assert_eq!(pairs(project.with_offers()), "click>offer");
    assert_contains(&listed(project.with_offers(), "possibly_stale"), "offer (after f");
}

#[test]
fn a_method_of_a_known_foreign_type_is_not_its_namesake() {
    let store = format!(
        r#"{HIDE} struct Mailer; impl Mailer {{ async fn send(&self) {{ query("select hidden from offers"); }} }}
        fn load() {{ get(http) }} async fn get(http: &reqwest::Client) {{ query("select 1 from clicks"); http.get(url).send().await }}"#
    );
    assert_eq!(listed(Project::with_store(&store, "").with_offers(), "possibly_stale"), "");
}

/// The tags of `publish`, which changes the column that a helper may filter by.
fn tags_with_helper(read: &str) -> String {
    let code = format!(
        r#"fn boat(id: i32) -> QueryResult<Vec<(i32, String)>> {{ {read}.load(db) }}
        use diesel::prelude::*; table! {{ boats {{ id -> Integer, name -> Text, views -> Integer, seen_at -> Text }} }}
        fn visible() -> SqlLiteral<Bool> {{ diesel::dsl::sql("seen_at is not null") }}
        fn publish(id: i32) {{ diesel::update(boats::table.find(id)).set(boats::seen_at.eq("a")).execute(db); }}
        fn launch(views: i32) {{ diesel::insert_into(boats::table).values(boats::views.eq(views)).execute(db); }}"#
    );
    let copy = Checkout::with_boat(&code, &[]);
    copy.fix().expect_err("it changes the file");
    let text = copy.linked_text();
    let attributes = text.lines().filter_map(|line| line.split_once("invalidates(")?.1.split('"').nth(1));
    attributes.collect::<Vec<_>>().join(" ")
}

#[test]
fn a_condition_from_a_helper_gives_coarse_tags() {
    let cases = [
        ("boats::views.eq(id)", "boats.views:{views}"),
        ("boats::views.eq(id).and(visible())", "boats.rows boats.rows"),
    ];
    assert_cases(&cases, |filter| {
        tags_with_helper(&format!("boats::table.filter({filter}).select((boats::id, boats::name))"))
    });
}

#[test]
fn an_id_that_a_helpers_condition_makes_doubtful_is_only_listed() {
    let read = r#"query("select subject, opened from letters where id = ?").bind(id).fetch()"#;
    let with_helper =
        "letters::table.filter(letters::id.eq(id).and(visible())).select(letters::subject).first(db).ok()";
    let code = include_str!("programs/letters.rs").replace(read, with_helper)
        + r#"use diesel::prelude::*; table! { letters { id -> BigInt, subject -> Text } } fn visible() -> SqlLiteral<Bool> { diesel::dsl::sql("a or b") }"#;
    let summary = Checkout::of("letters", &code, &[]).check().unwrap();
    assert_contains(&summary, "letter (after retitle; the fix mode covers it)");
}

#[test]
fn a_query_that_does_not_parse_widens_only_its_own_tables() {
    let load =
        r#"fn load() { query("select title from offers"); query("select count from clicks where ) ("); }"#;
    let project = Project::with_store(&format!("{load} {HIDE}"), "");
    assert_contains(&listed(project.with_offers(), "not_understood"), "all columns of its tables count");
    assert_eq!(listed(project.with_offers(), "possibly_stale"), "");
}

#[test]
fn the_fix_mode_asks_about_a_possible_gap_that_it_cannot_cover() {
    let store = r#"fn load() { text() + " order by hidden" } fn text() -> String { "select title from offers".into() }
        fn main() { query("update offers set hidden = 1").execute(db); }"#;
    let with_other_fix =
        format!(r#"{store} fn f() {{ query("update offers set title = 'a'").execute(db); }}"#);
    for store in [store, &with_other_fix] {
        let report = Checkout::of("offers", OFFERS, &[("store/lib.rs", store)]).fix().unwrap_err();
        assert_contains(&report, "this is only possible, so only the fix mode asks");
        assert_contains(&report, "an attribute on `main` would invalidate only at the program's end");
    }
    Checkout::of("offers", OFFERS, &[("store/lib.rs", store)]).check().unwrap();
}
