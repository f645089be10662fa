//! An entry belongs to the database of the pool that it was loaded with.

use std::collections::HashMap;
use std::ops::Deref;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use futures_util::poll;
use hydracache::prelude::*;
use hydracache::testing::ManualClock;
use sqlx::sqlite::{SqliteConnectOptions, SqlitePoolOptions};
use sqlx::{Database, Executor as _, Pool, SqlitePool};

const HUNG: Duration = Duration::from_secs(20);

/// A pool with one connection, so that a test can hold its loads up.
async fn open(options: SqliteConnectOptions) -> SqlitePool {
    SqlitePoolOptions::new().max_connections(1).connect_with(options).await.unwrap()
}

async fn shop_in(options: SqliteConnectOptions, name: &str) -> SqlitePool {
    let db = open(options).await;
    db.execute("create table shop (name text)").await.unwrap();
    sqlx::query("insert into shop values (?)").bind(name).execute(&db).await.unwrap();
    db
}

async fn shop(name: &str) -> SqlitePool {
    shop_in("sqlite::memory:".parse().unwrap(), name).await
}

/// The name in the database, or `None` if it has no table.
async fn read(db: &SqlitePool) -> Option<String> {
    sqlx::query_scalar("select name from shop").fetch_one(db).await.ok()
}

async fn write(db: &SqlitePool, name: &str) {
    sqlx::query("update shop set name = ?").bind(name).execute(db).await.unwrap();
}

fn with_clock() -> (Runtime, ManualClock) {
    let clock = ManualClock::new();
    (Runtime::builder().cache(HydraCache::local().clock(clock.clone())).build().unwrap(), clock)
}

fn has_met_two() -> bool {
    Runtime::current().problems().iter().any(|problem| problem.contains("`one_database`"))
}

#[cached(skip(db), tags = ["shop_name"])]
async fn name(db: &SqlitePool, id: u64) -> String {
    read(db).await.unwrap()
}

#[cache_put(name(id))]
async fn rename(db: &SqlitePool, id: u64, to: &str) -> String {
    write(db, to).await;
    to.to_owned()
}

#[hydracache::test]
async fn a_call_with_another_database_loads_and_replaces_the_entry() {
    let (a, b) = (shop("a").await, shop("b").await);
    // Repeated hits move the entry into the thread-local cache.
    for (db, expected, loads) in [(&a, "a", 1), (&b, "b", 2), (&a, "a", 3)] {
        for _ in 0..100 {
            assert_eq!(name(db, 1).await, expected);
        }
        assert_eq!(name::stats().loads, loads);
        assert_eq!(name::peek(1).unwrap(), expected);
        assert_eq!(has_met_two(), loads > 1);
    }
    write(&a, "new").await;
    name::invalidate(1).await.unwrap();
    assert_eq!(name(&a, 1).await, "new");
}

#[hydracache::test]
async fn databases_with_their_own_keys_keep_their_hits() {
    let (a, b) = (shop("a").await, shop("b").await);
    for _ in 0..3 {
        assert_eq!([name(&a, 1).await, name(&b, 2).await], ["a", "b"]);
    }
    assert_eq!((name::stats().loads, has_met_two()), (2, false));
}

#[hydracache::test]
async fn two_pools_of_one_database_share_their_entries() {
    let folder = tempfile::tempdir().unwrap();
    let file = SqliteConnectOptions::new().filename(folder.path().join("a")).create_if_missing(true);
    let (first, second) = (shop_in(file.clone(), "a").await, open(file.read_only(true)).await);
    assert_eq!([name(&first, 1).await, name(&second, 1).await], ["a", "a"]);
    assert_eq!((name::stats().loads, has_met_two()), (1, false));
}

#[hydracache::test]
async fn each_pool_without_a_file_has_its_own_database() {
    for round in 0..20 {
        let db = shop_in(SqliteConnectOptions::new(), &round.to_string()).await;
        assert_eq!([name(&db, 1).await, name(&db, 1).await], [round.to_string(), round.to_string()]);
        db.close().await;
    }
    assert_eq!(name::stats().loads, 20);
}

#[hydracache::test]
async fn a_pool_is_found_behind_pointers_and_patterns() {
    struct Tenant(Arc<SqlitePool>);
    impl Deref for Tenant {
        type Target = Arc<SqlitePool>;

        fn deref(&self) -> &Self::Target {
            &self.0
        }
    }
    struct Shops;
    #[hydracache::cached_impl]
    impl Shops {
        #[cached(receiver = skip, skip(db))]
        async fn method(&self, db: &SqlitePool) -> Option<String> {
            read(db).await
        }
    }
    #[cached(skip(db))]
    async fn owned(db: SqlitePool) -> Option<String> {
        read(&db).await
    }
    #[cached(skip(db), handle = none)]
    async fn in_state(db: State<Arc<SqlitePool>>) -> Option<String> {
        read(&db).await
    }
    #[cached(skip(db))]
    async fn in_pattern(State((db, id)): State<(SqlitePool, u8)>) -> Option<String> {
        read(&db).await
    }
    #[cached(skip(db))]
    async fn in_newtype(db: &Tenant) -> Option<String> {
        read(db).await
    }
    #[cached(skip(trace, common, db))]
    async fn among_others(trace: &[u8], common: &SqlitePool, db: &SqlitePool) -> Option<String> {
        assert!(trace.is_empty() && !common.is_closed());
        read(db).await
    }

    let common = shop("common").await;
    for expected in ["a", "b"] {
        let db = shop(expected).await;
        let found = [
            Shops.method(&db).await,
            owned(db.clone()).await,
            in_state(State(Arc::new(db.clone()))).await,
            in_pattern(State((db.clone(), 1))).await,
            in_newtype(&Tenant(Arc::new(db.clone()))).await,
            among_others(&[], &common, &db).await,
        ];
        assert_eq!(found.each_ref().map(Option::as_deref), [Some(expected); 6]);
    }
}

#[hydracache::test]
async fn a_blocking_function_may_be_generic_over_its_driver() {
    #[cached(skip(db))]
    fn address<D: Database>(db: &Pool<D>) -> String {
        format!("{:?}", db.connect_options())
    }

    let (a, b) = (shop("a").await, shop("b").await);
    assert_ne!(address(&a), address(&b));
}

#[hydracache::test]
async fn a_skipped_argument_that_is_no_pool_is_not_dereferenced() {
    struct Unstarted;
    impl Deref for Unstarted {
        type Target = str;

        fn deref(&self) -> &str {
            panic!("it has not started")
        }
    }
    #[cached(skip(_work))]
    fn answer(_work: &Unstarted) -> u8 {
        42
    }

    assert_eq!((answer(&Unstarted), answer(&Unstarted), answer::stats().loads), (42, 42, 1));
}

#[hydracache::test]
async fn an_error_and_a_none_belong_to_their_database() {
    #[cached(skip(db), errors = "1h")]
    async fn or_error(db: &SqlitePool) -> Result<String, &'static str> {
        read(db).await.ok_or("no table")
    }
    #[cached(skip(db))]
    async fn or_none(db: &SqlitePool) -> Option<String> {
        read(db).await
    }

    let (empty, b) = (open("sqlite::memory:".parse().unwrap()).await, shop("b").await);
    assert_eq!((or_error(&empty).await, or_none(&empty).await), (Err("no table"), None));
    assert_eq!((or_error(&b).await, or_none(&b).await), (Ok("b".into()), Some("b".into())));
}

#[tokio::test]
async fn a_stale_value_belongs_to_its_database() {
    #[cached(skip(db), ttl = "1m", stale_on_error = "1h", retry_after = "10m")]
    async fn on_error(db: &SqlitePool) -> Result<String, &'static str> {
        read(db).await.ok_or("no table")
    }
    #[cached(skip(db), ttl = "1m", stale_while_revalidate = "1h")]
    async fn revalidated(db: &SqlitePool) -> Option<String> {
        read(db).await
    }

    let (runtime, clock) = with_clock();
    let _cache = runtime.enter();
    let (a, b, empty) = (shop("a").await, shop("b").await, open("sqlite::memory:".parse().unwrap()).await);
    assert_eq!((on_error(&a).await, revalidated(&a).await), (Ok("a".into()), Some("a".into())));
    clock.advance(Duration::from_mins(2));
    assert_eq!(on_error(&empty).await, Err("no table"));
    write(&a, "new").await;
    assert_eq!(on_error(&a).await.unwrap(), "new", "the failure of another database starts no back-off");

    assert_eq!(revalidated(&a).await.unwrap(), "a");
    runtime.default_cache().drain(HUNG).await.unwrap();
    assert_eq!(revalidated::peek(), Some(Some("new".into())));
    clock.advance(Duration::from_mins(2));
    assert_eq!(revalidated(&b).await.unwrap(), "b", "a refresh records its database too");
}

#[hydracache::test]
async fn a_call_joins_only_a_load_of_its_database() {
    let (a, b) = (shop("a").await, shop("b").await);
    let (held_a, held_b) = (a.acquire().await.unwrap(), b.acquire().await.unwrap());
    let (mut of_a, mut of_b, mut again) = (pin!(name(&a, 1)), pin!(name(&b, 1)), pin!(name(&a, 1)));
    assert!(poll!(&mut of_a).is_pending() && poll!(&mut of_b).is_pending() && poll!(&mut again).is_pending());
    drop(held_b);
    assert_eq!(tokio::time::timeout(HUNG, of_b).await.unwrap(), "b");
    drop(held_a);
    assert_eq!(tokio::join!(of_a, again), ("a".into(), "a".into()));
    assert_eq!((name::stats().loads, has_met_two()), (2, true));
}

#[hydracache::test]
async fn a_call_that_waits_its_turn_takes_nothing_of_another_database() {
    #[cached(skip(db), hedge = false)]
    async fn in_turn(db: &SqlitePool) -> Option<String> {
        read(db).await
    }

    let (a, b) = (shop("a").await, shop("b").await);
    assert_eq!(tokio::join!(in_turn(&a), in_turn(&b)), (Some("a".into()), Some("b".into())));
}

async fn read_all(db: &SqlitePool, ids: &[u64]) -> HashMap<u64, String> {
    let name = read(db).await;
    ids.iter().filter_map(|id| Some((*id, name.clone()?))).collect()
}

#[hydracache::test]
async fn the_rows_and_absences_of_a_bulk_function_belong_to_their_database() {
    #[cached(skip(db), bulk = ids, none = "1h")]
    async fn own(db: &SqlitePool, ids: &[u64]) -> HashMap<u64, String> {
        read_all(db, ids).await
    }
    #[cached(skip(db), bulk = ids, entries = name(*ids))]
    async fn shared(db: &SqlitePool, ids: &[u64]) -> HashMap<u64, String> {
        read_all(db, ids).await
    }

    let (a, b, empty) = (shop("a").await, shop("b").await, open("sqlite::memory:".parse().unwrap()).await);
    for db in [&empty, &a, &a, &b] {
        assert_eq!(own(db, &[1, 2]).await, read_all(db, &[1, 2]).await);
    }
    assert_eq!(own::stats().loads, 6);

    assert_eq!(name(&a, 1).await, "a");
    assert_eq!(shared(&b, &[1, 2]).await, read_all(&b, &[1, 2]).await);
    write(&b, "unseen").await;
    assert_eq!([name(&b, 1).await, name(&a, 2).await], ["b", "a"]);
}

#[hydracache::test]
async fn a_batch_has_the_keys_of_one_database() {
    #[cached(skip(db), bulk = ids, batch, batch_window = "20ms")]
    async fn names(db: &SqlitePool, ids: &[u64]) -> HashMap<u64, String> {
        read_all(db, ids).await
    }

    let (a, b) = (shop("a").await, shop("b").await);
    let found = tokio::join!(names::one(&a, 1), names::one(&b, 2), names::one(&a, 3));
    assert_eq!(found, (Some("a".into()), Some("b".into()), Some("a".into())));
    assert_eq!(names::stats().bulk_queries, 2);
}

#[hydracache::test]
async fn a_replaced_entry_invalidates_nothing() {
    #[cached(skip(db))]
    async fn page(db: &SqlitePool, tenant: u8) -> String {
        format!("<{}>", name(db, 1).await)
    }

    let (a, b) = (shop("a").await, shop("b").await);
    for _ in 0..3 {
        assert_eq!([page(&a, 1).await, page(&b, 2).await], ["<a>", "<b>"]);
    }
    assert_eq!(page::stats().loads, 2);
    write(&a, "new").await;
    name::invalidate(1).await.unwrap();
    assert_eq!(page(&a, 1).await, "<new>");
}

#[hydracache::test]
async fn a_write_records_its_pool_and_put_serves_every_call() {
    let (a, b) = (shop("a").await, shop("b").await);
    // Only after a load does a write store its value.
    name(&a, 1).await;
    rename(&a, 1, "new").await;
    assert_eq!((name(&a, 1).await, name::stats().loads), ("new".into(), 1));
    assert_eq!(name(&b, 1).await, "b");

    name::put(1, "for all".into()).await.unwrap();
    assert_eq!([name(&a, 1).await, name(&b, 1).await], ["for all"; 2]);
}

#[hydracache::test]
async fn a_write_with_more_pools_than_its_read_is_no_second_database() {
    #[cache_put(name(id))]
    async fn rename_and_log(db: &SqlitePool, log: &SqlitePool, id: u64) -> String {
        tokio::join!(write(db, "new"), write(log, "renamed"));
        "new".to_owned()
    }

    let (a, log) = (shop("a").await, shop("log").await);
    name(&a, 1).await;
    rename_and_log(&a, &log, 1).await;
    assert_eq!((name(&a, 1).await, has_met_two()), ("new".into(), false));
}

#[tokio::test]
async fn one_database_and_lag_let_all_pools_share_an_entry() {
    #[cached(skip(db), one_database)]
    async fn declared(db: &SqlitePool, id: u64) -> String {
        read(db).await.unwrap()
    }
    #[cached(skip(db), bulk = ids, entries = declared(*ids))]
    async fn in_bulk(db: &SqlitePool, ids: &[u64]) -> HashMap<u64, String> {
        read_all(db, ids).await
    }
    #[cache_put(declared(1))]
    async fn save(db: &SqlitePool) -> String {
        write(db, "saved").await;
        "saved".to_owned()
    }
    #[cached(skip(db), lag = "2s")]
    async fn lagging(db: &SqlitePool) -> String {
        read(db).await.unwrap()
    }

    let (primary, replica) = (shop("primary").await, shop("replica").await);
    let cache = HydraCache::local().one_database(true);
    let of_cache = async { ([name(&primary, 1).await, name(&replica, 1).await], has_met_two()) };
    let (found, has_met) = Runtime::builder().cache(cache).build().unwrap().scope(of_cache).await;
    assert!(found == ["primary"; 2] && !has_met);

    let (runtime, _clock) = with_clock();
    let _cache = runtime.enter();
    assert_eq!([lagging(&primary).await, lagging(&replica).await], ["primary"; 2]);
    assert_eq!([declared(&primary, 1).await, declared(&replica, 1).await], ["primary"; 2]);
    assert_eq!(in_bulk(&primary, &[2]).await, in_bulk(&replica, &[2]).await);
    save(&primary).await;
    assert_eq!(in_bulk(&replica, &[1]).await[&1], "saved");
    assert!(!has_met_two());
}

#[cfg(feature = "own-server")]
#[hydracache::test]
async fn the_role_and_the_settings_count_and_the_password_does_not() {
    #[cached(skip(db))]
    fn first<D: Database>(db: &Pool<D>, case: usize) -> String {
        format!("{:?}", db.connect_options())
    }

    let usual = "postgres://app:one@db.test:5432/shop";
    let cases = [
        ("postgres://app:two%22,%20host:%20x@db.test:5432/shop?application_name=x", true),
        ("postgres://admin:one@db.test:5432/shop", false),
        ("postgres://app:one@replica.test:5432/shop", false),
        ("postgres://app:one@db.test:5433/shop", false),
        ("postgres://app:one@db.test:5432/other", false),
        ("postgres://app:one@db.test:5432/shop?options=-csearch_path%3Dtenant", false),
        ("postgres://app:one@db.test:5432/shop?host=/run/other", false),
    ];
    // These pools never connect.
    let of = |url, case| first(&sqlx::PgPool::connect_lazy(url).unwrap(), case);
    for (case, (url, is_same)) in cases.into_iter().enumerate() {
        assert_eq!(of(usual, case) == of(url, case), is_same, "{url}");
    }
}
