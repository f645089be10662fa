//! Advice of the guide whose effect its examples do not show.

use std::sync::Mutex;
use std::sync::atomic::{AtomicU32, Ordering::SeqCst};

use hydracache::prelude::*;

#[tokio::test]
async fn both_fixes_keep_an_update_that_this_replica_has_not_heard_of() {
    type Row = Mutex<[u32; 2]>;

    #[cached(skip(row), tags = ["account:{id}"])]
    async fn account(row: &Row, id: u64) -> [u32; 2] {
        *row.lock().unwrap()
    }

    #[invalidates(tags = ["account:{id}"])]
    async fn save(row: &Row, id: u64, fields: [u32; 2]) {
        *row.lock().unwrap() = fields;
    }

    async fn through_the_cache(row: &Row, id: u64) {
        save(row, id, [account(row, id).await[0], 1]).await;
    }

    async fn with_uncached(row: &Row, id: u64) {
        save(row, id, [account::uncached(row, id).await[0], 1]).await;
    }

    #[invalidates(tags = ["account:{id}"])]
    async fn as_one_write(row: &Row, id: u64) {
        through_the_cache(row, id).await;
    }

    async fn after_a_remote_write(edit: impl AsyncFn(&Row, u64)) -> [u32; 2] {
        let row = Row::default();
        let replica = Runtime::builder().cache(HydraCache::local()).build().unwrap();
        replica.scope(account(&row, 7)).await;
        row.lock().unwrap()[0] = 1;
        replica.scope(edit(&row, 7)).await;
        row.into_inner().unwrap()
    }

    assert_eq!(after_a_remote_write(through_the_cache).await, [0, 1]);
    assert_eq!(after_a_remote_write(with_uncached).await, [1, 1]);
    assert_eq!(after_a_remote_write(as_one_write).await, [1, 1]);
}

#[hydracache::test]
async fn a_write_and_an_empty_cache_read_past_a_nested_call_but_uncached_does_not() {
    #[cached(skip(row), tags = ["balance:{id}"], audit = false)]
    async fn find_balance(row: &AtomicU32, id: u64) -> u32 {
        row.load(SeqCst)
    }

    #[cached(skip(row))]
    async fn balance(row: &AtomicU32, id: u64) -> u32 {
        find_balance(row, id).await
    }

    #[invalidates(tags = ["balance:{id}"])]
    async fn handler(row: &AtomicU32, id: u64) -> u32 {
        balance(row, id).await
    }

    let row = AtomicU32::new(1);
    balance(&row, 7).await;
    row.store(2, SeqCst);
    assert_eq!(balance::uncached(&row, 7).await, 1);
    assert_eq!(Runtime::isolated().scope(balance(&row, 7)).await, 2);
    assert_eq!(handler(&row, 7).await, 2);
}

#[tokio::test]
async fn both_fixes_invalidate_a_page_whose_request_cache_was_dropped() {
    #[cached(skip(of_request), cache = of_request, tags = ["project:{id}"])]
    fn project(of_request: &HydraCache, id: u64) {}

    #[cached(skip(of_request))]
    fn page(of_request: &HydraCache, id: u64) {
        project(of_request, id);
    }

    #[cached(skip(of_request), tags = ["project:{id}"])]
    fn tagged_page(of_request: &HydraCache, id: u64) {
        project(of_request, id);
    }

    #[invalidates(tags = ["project:{id}"])]
    fn update(id: u64) {}

    for flushes in [false, true] {
        let runtime = Runtime::isolated();
        let of_request = HydraCache::local().build();
        runtime.sync_scope(|| (page(&of_request, 1), tagged_page(&of_request, 1)));
        if flushes {
            of_request.flush().await.unwrap();
        }
        drop(of_request);
        runtime.sync_scope(|| {
            update(1);
            assert!(tagged_page::peek(1).is_none());
            assert!(!flushes || page::peek(1).is_none());
        });
    }
}

#[hydracache::test]
async fn an_optional_viewer_has_the_tag_of_its_id() {
    #[cached(tags = ["watcher:{viewer}"])]
    fn feed(viewer: Option<u64>) {}

    #[invalidates(tags = ["watcher:{viewer}"])]
    fn follow(viewer: u64) {}

    feed(Some(7));
    feed(None);
    follow(7);
    assert!(feed::peek(Some(7)).is_none() && feed::peek(None).is_some());
}

#[hydracache::test]
async fn a_write_to_all_rows_of_a_parent_spares_the_other_parents() {
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "player", collection = "players")]
    struct Player {
        #[hydracache(id)]
        id: u64,
    }

    #[cached(tags = ["player:{id}", "players_of:{team}"])]
    fn player(team: u64, id: u64) -> Player {
        Player { id }
    }

    #[cached(only = ["players", "players_of:{team}"])]
    fn players(team: u64) -> Vec<Player> {
        vec![Player { id: team }]
    }

    #[cached(tags = ["players_of:*"])]
    fn everybody() -> Vec<Player> {
        vec![Player { id: 1 }, Player { id: 2 }]
    }

    #[invalidates(tags = ["players_of:{team}"])]
    fn suspend_all(team: u64) {}

    for team in [1, 2] {
        player(team, team);
        players(team);
    }
    everybody();
    suspend_all(1);
    assert!(player::peek(1, 1).is_none() && players::peek(1).is_none() && everybody::peek().is_none());
    assert!(player::peek(2, 2).is_some() && players::peek(2).is_some());
}

#[hydracache::test]
async fn both_ways_to_ignore_case_return_the_row_of_the_database() {
    use std::sync::Arc;

    use hydracache::{IgnoreCase, Tag};
    use sqlx::SqlitePool;

    async fn select(db: &SqlitePool, email: &str) -> Result<Option<i64>, Arc<sqlx::Error>> {
        Ok(sqlx::query_scalar("select id from accounts where email = ?")
            .bind(email)
            .fetch_optional(db)
            .await?)
    }

    #[cached(key = IgnoreCase(email), skip(db), tags = [Tag::entity("account", IgnoreCase(email))])]
    async fn account(db: &SqlitePool, email: &str) -> Result<Option<i64>, Arc<sqlx::Error>> {
        select(db, email).await
    }

    #[cached(key = email.to_lowercase(), skip(db))]
    async fn in_lower_case(db: &SqlitePool, email: &str) -> Result<Option<i64>, Arc<sqlx::Error>> {
        select(db, &email.to_lowercase()).await
    }

    let db = SqlitePool::connect("sqlite::memory:").await.unwrap();
    let schema = "create table accounts (id integer primary key, email text unique collate nocase);
                  insert into accounts values (1, 'Émile@'), (2, 'émile@'), (3, 'Özlem@')";
    sqlx::raw_sql(schema).execute(&db).await.unwrap();
    for email in ["Émile@", "émile@", "éMILE@", "özlem@", "Özlem@"] {
        assert_eq!(account(&db, email).await.unwrap(), select(&db, email).await.unwrap(), "{email}");
        let of_lower_case = select(&db, &email.to_lowercase()).await.unwrap();
        assert_eq!(in_lower_case(&db, email).await.unwrap(), of_lower_case, "{email}");
    }
}

#[test]
fn the_key_of_a_secret_is_what_sha256sum_prints() {
    use sha2::{Digest as _, Sha256};

    #[cached(name = "by_token", key = hex::encode(Sha256::digest(token)))]
    fn by_token(token: &str) {}

    // printf %s abc | sha256sum
    let printed = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
    assert_eq!(by_token::key("abc").as_str(), format!("by_token@0:{printed}"));
}

#[hydracache::test]
async fn a_tag_that_ignores_case_matches_each_spelling() {
    use hydracache::{IgnoreCase, Tag};

    #[cached(key = IgnoreCase(email), skip(row), tags = [Tag::entity("account", IgnoreCase(email))])]
    fn seats(row: &AtomicU32, email: &str) -> u32 {
        row.load(SeqCst)
    }

    #[invalidates(tags = [Tag::entity("account", IgnoreCase(email))])]
    fn add_seat(row: &AtomicU32, email: &str) {
        row.fetch_add(1, SeqCst);
    }

    let row = AtomicU32::new(0);
    assert_eq!(seats(&row, "Ida@shop.example"), 0);
    add_seat(&row, "ida@shop.example");
    assert_eq!(seats(&row, "Ida@shop.example"), 1);
    add_seat(&row, "ída@shop.example");
    assert_eq!(seats(&row, "Ida@shop.example"), 2);
}

#[hydracache::test]
async fn a_strict_and_a_tolerant_function_share_one_request() {
    #[cached(ttl = "30m", errors = "30m")]
    async fn quote_for_checkout(id: u32) -> Result<u32, String> {
        Ok(id)
    }

    #[cached(ttl = "1h")]
    async fn quote(id: u32) -> Result<u32, String> {
        quote_for_checkout(id).await
    }

    assert_eq!((quote(7).await, quote_for_checkout(7).await), (Ok(7), Ok(7)));
    assert_eq!(quote_for_checkout::stats().loads, 1);
}

#[test]
fn an_error_of_a_transaction_converts_back_to_that_of_the_driver() {
    let error = hydracache_db::DbError::from(sqlx::Error::RowNotFound);
    std::assert_matches!(error.into(), sqlx::Error::RowNotFound);
}
