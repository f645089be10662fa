//! Which function a call means. Each write has a covered caller, so only a call from `f` is reported.

use crate::project::{Project, assert_cases, assert_contains, pairs, stale_in_club};

const STORE: &str = r#"
    mod store {
        mod badges { pub fn wipe(db: Db) { query("delete from badges"); } }
        pub mod sessions { pub fn wipe(db: Db) { query("delete from sessions"); } }
        pub use self::badges::*;
        pub use super::store::*;
    }
    struct Badges;
    impl Badges { fn new() -> Self { Self } async fn execute(&self) { query("delete from badges"); } }
    mod other {
        pub struct Badges;
        impl Badges { pub async fn execute(&self) { query("delete from sessions"); } }
    }
    trait Purge { fn purge(&self); }
    impl Purge for Badges { fn purge(&self) { query("delete from badges"); } }
    impl Purge for other::Badges { fn purge(&self) { query("delete from sessions"); } }
    type Shared = Arc<dyn Purge>;
    struct App<P> { badges: Arc<Badges>, shared: Shared, generic: P }
    fn covered(one: Badges, two: other::Badges, any: &dyn Purge) {
        store::wipe(db); store::sessions::wipe(db); one.execute(); two.execute(); any.purge();
        cache.invalidate_tags(["sessions", "badges_of:1"]);
    }
"#;

fn stale(code: &str) -> String {
    stale_in_club(&format!("{STORE} {code}"))
}

#[test]
fn a_path_is_followed_through_imports() {
    let cases = [
        ("fn f() { store::wipe(db); }", "f>page"),
        ("fn f() { crate::store::sessions::wipe(db); }", "f>session"),
        ("use store::wipe as erase; fn f() { erase(db); }", "f>page"),
        ("use store::sessions::{self as s}; fn f() { s::wipe(db); }", "f>session"),
        ("use store::*; fn f() { use store::sessions::wipe; wipe(db); }", "f>session"),
        ("mod inner { use super::*; fn f() { store::wipe(db); } }", "f>page"),
        ("fn f() { store::wipe(db, 2); disk::wipe(db); }", ""),
        ("use a as b; use b as a; fn f() { a(db); }", ""),
    ];
    assert_cases(&cases, stale);
}

#[test]
fn a_method_is_found_by_the_type_before_the_dot() {
    let cases = [
        ("fn f(it: &Badges) { it.execute().await; }", "f>page"),
        ("fn f(it: &other::Badges) { it.execute().await; }", "f>session"),
        ("fn f(State(app): State<App>) { app.badges.clone().execute().await; }", "f>page"),
        ("fn f(App { badges, .. }: App) { badges.execute().await; }", "f>page"),
        ("fn f() { let it = Arc::new(Badges::new()); it.execute().await; }", "f>page"),
        ("fn f(context: &Context) { context.data::<Badges>()?.execute().await; }", "f>page"),
        ("impl Badges { fn f(&self) { Self::execute(self).await; } }", "Badges::f>page"),
        ("fn f() { sqlx::query(sql).bind(1).execute().await; }", ""),
    ];
    assert_cases(&cases, stale);
}

#[test]
fn all_implementations_of_a_trait_method_count() {
    let cases = [
        ("fn f(app: App) { app.shared.purge(); }", "f>page f>session"),
        ("fn f<P>(app: App<P>) where P: Purge { app.generic.purge(); }", "f>page f>session"),
        ("fn f() { each(|it| it.purge()); }", "f>page f>session"),
        ("fn f(it: Badges) { it.purge(); }", "f>page"),
    ];
    assert_cases(&cases, stale);
}

#[test]
fn a_call_inside_a_macro_counts() {
    let cases = [
        ("fn f() { select! { biased; Ok(x) = store::wipe(db) => {} _ = stop => {} } }", "f>page"),
        ("fn f() { select! { _ = tick => { store::wipe(db); } } }", "f>page"),
        ("fn f(it: Badges) { try_join!(it.execute(), other)?; }", "f>page"),
        (r#"fn f() { json!({ "count": store::wipe(db) }) }"#, "f>page"),
        (r#"fn f() { info!("{}", store::wipe(db)); }"#, "f>page"),
    ];
    assert_cases(&cases, stale);
}

#[test]
fn an_ambiguous_call_is_listed() {
    let project = Project::with_code(&format!("{STORE} fn f() {{ each(|it| it.execute()); }}"));
    assert_contains(&project.with_club().report().unwrap(), "not followed: the call of `execute` in f");
}

#[test]
fn a_method_is_found_on_a_lazy_static_and_on_a_pooled_connection() {
    let base = r#"trait Tidy { fn tidy(&self); }
        impl Tidy for PgConnection { fn tidy(&self) { query("delete from badges"); } }
        fn good(db: &PgConnection) { db.tidy(); cache.invalidate_tag("badges_of:1"); }"#;
    let cases = [
        ("lazy_static! { static ref DB: PgConnection = open(); } fn f() { DB.tidy(); }", "f>page"),
        ("fn f(pool: &PgPool) { pool.acquire().await?.tidy(); }", "f>page"),
        ("fn f(tx: &mut Transaction) { tx.tidy(); }", "f>page"),
        ("fn f(page: &Html) { page.tidy(); }", ""),
    ];
    assert_cases(&cases, |code| stale_in_club(&format!("{base} {code}")));
}

#[test]
fn a_glob_brings_private_imports_only_from_an_ancestor() {
    let code = "mod one { use crate::store::sessions::wipe; } use one::*; use store::*; fn f() { wipe(db); }";
    assert_eq!(stale(code), "f>page");
    assert_eq!(stale("use store::wipe; mod inner { use super::*; fn f() { wipe(db); } }"), "f>page");
}

/// A search that follows these imports in every order never ends.
#[test]
fn many_modules_may_import_from_the_root_that_exports_them() {
    for import in ["use", "pub use"] {
        let modules: Vec<_> =
            (0..30).map(|n| format!("mod m{n} {{ {import} crate::wipe; }} pub use m{n}::*;")).collect();
        assert_eq!(
            stale(&format!("{} pub use store::*; fn f() {{ wipe(db); }}", modules.concat())),
            "f>page"
        );
    }
}

#[test]
fn a_string_with_a_choice_is_read_once_for_each_branch() {
    let cases = [
        (
            r#"let filter = if hot { "where y > 1" } else { "" }; query(&format!("select x from a {filter}"))"#,
            "reads a, reads a.x, reads a.y",
        ),
        (
            r#"query(&format!("select 1 from a order by {}", match by { 0 => "x", 1 => { "y" } _ => return }))"#,
            "reads a, reads a.x, reads a.y",
        ),
        (
            r#"let table = if old { "a" } else if new { "b" } else { "c" }; query(&format!("delete from {table}"))"#,
            "deletes a, deletes b, deletes c",
        ),
        (
            r#"let filter = if hot { "where y > 1" } else { other }; query(&format!("select x from a {filter}"))"#,
            "reads a, reads a.*",
        ),
        (
            r#"let mut set = if hot { "x = 1" } else { "y = 1" }; query(&format!("update a set {set}"))"#,
            "updates a.*",
        ),
        (
            r#"let set = if hot { "x" } else { "y" }; let mut sql = format!("update a set {set} = 1"); sql += more"#,
            "updates a.*",
        ),
        (
            r#"let c = if hot { "x" } else { "y" }; query(&format!("select {c}, {c}, {c}, {c}, {c}, {c}, {c} from a"))"#,
            "reads a, reads a.*",
        ),
    ];
    assert_cases(&cases, |body| Project::with_code(&format!("fn f() {{ {body}; }}")).facts());
}

#[test]
fn a_trait_on_the_pool_is_followed_through_an_alias_of_the_driver() {
    let code = r#"trait Offers { fn title(&self); }
        impl Offers for sqlx::Pool<Sqlite> { fn title(&self) { query("select title from offers"); } }
        fn load() { with(db) } fn with(db: &sqlx::SqlitePool) { db.title() }
        fn f() { query("delete from offers"); }"#;
    assert_eq!(pairs(Project::with_store(code, "").with_offers()), "f>offer");
}
