//! Annotated functions that take a `&mut` connection. Real drivers are in the tests of `hydracache-db`.

use std::collections::HashMap;
use std::time::Duration;

use hydracache::connection::InTransaction;
use hydracache::prelude::*;
use hydracache::testing::ManualClock;

use crate::support::{isolated_sync, runtime_over};

/// Sees `row`, which is not committed while `is_open`.
struct Conn {
    row: u32,
    is_open: bool,
}

impl InTransaction for Conn {
    fn is_in_transaction(&mut self) -> bool {
        self.is_open
    }
}

fn plain(row: u32) -> Conn {
    Conn { row, is_open: false }
}

fn open(row: u32) -> Conn {
    Conn { row, is_open: true }
}

#[cached(skip(conn), tags = ["stock:{id}"])]
fn stock(conn: &mut Conn, id: u32) -> u32 {
    conn.row
}

#[cached(skip(conn), ttl = "1m", stale_on_error = "1h", errors = "1s", when = id > 0)]
async fn checked(conn: &mut impl InTransaction, id: u32) -> Result<bool, String> {
    Ok(conn.is_in_transaction())
}

#[cached(bulk = ids, entries = stock(*ids), skip(conn))]
fn stocks(conn: &mut Conn, ids: &[u32]) -> HashMap<u32, u32> {
    ids.iter().map(|id| (*id, conn.row)).collect()
}

#[cached(bulk = ids, skip(conn))]
async fn prices(conn: &mut Conn, ids: Vec<u32>) -> HashMap<u32, u32> {
    tokio::task::yield_now().await;
    ids.iter().map(|id| (*id, conn.row)).collect()
}

struct Shelf;

#[async_trait::async_trait]
trait Counts {
    async fn count(&self, conn: &mut Conn) -> u32;
}

#[cached_impl(receiver = skip)]
#[async_trait::async_trait]
impl Counts for Shelf {
    #[cached(skip(conn))]
    async fn count(&self, conn: &mut Conn) -> u32 {
        conn.row
    }
}

#[hydracache::test]
async fn a_read_in_a_transaction_neither_takes_nor_stores_an_entry() {
    assert_eq!([stock(&mut open(1), 7), stock(&mut plain(2), 7), stock(&mut plain(3), 7)], [1, 2, 2]);
    assert_eq!(stock(&mut open(4), 7), 4, "it sees its own changes");
    assert_eq!(stock::refresh(&mut open(5), 7), 5);
    assert_eq!((stock::peek(7), stock::stats().bypassed), (Some(2), 3));

    assert_eq!(checked(&mut open(0), 1).await, Ok(true));
    assert_eq!(checked(&mut plain(0), 1).await, Ok(false));
    assert_eq!(checked::fetch(&mut plain(0), 1).await.unwrap().source, hydracache::Source::Hit);

    assert_eq!(Shelf.count(&mut open(1)).await, 1);
    assert_eq!((Shelf.count(&mut plain(2)).await, Shelf.count(&mut plain(3)).await), (2, 2));
}

#[hydracache::test]
async fn the_same_holds_for_bulk_reads() {
    stock(&mut plain(1), 1);
    assert_eq!(stocks(&mut open(9), &[1, 2]), HashMap::from([(1, 9), (2, 9)]));
    assert_eq!(stocks(&mut plain(2), &[1, 2]), HashMap::from([(1, 1), (2, 2)]));

    prices(&mut plain(1), vec![1]).await;
    assert_eq!(prices(&mut open(9), vec![1, 2]).await, HashMap::from([(1, 9), (2, 9)]));
    let sent = tokio::spawn(async { prices(&mut plain(2), vec![1, 2]).await });
    assert_eq!(sent.await.unwrap(), HashMap::from([(1, 1), (2, 2)]));
}

/// Reads in a transaction of its own.
#[cached(skip(row))]
fn report(row: u32) -> u32 {
    stock(&mut open(row), 1) + stocks(&mut open(row), &[2])[&2]
}

#[test]
fn a_loader_depends_on_what_it_reads_in_its_own_transaction() {
    isolated_sync(|| {
        assert_eq!((report(1), report(2)), (2, 2));
        stock::invalidate(1).fire();
        assert_eq!(report(2), 4);
        Runtime::current().default_cache().invalidate_tag("stock:2").fire();
        assert_eq!(report(3), 6);
    });
}

#[invalidates(tags = ["stock:1"])]
fn by_tag(conn: &mut Conn) {
    conn.row += 1;
}

#[invalidates(stock(*result), new_row = false, at = "after_ok")]
fn by_result(conn: &mut Conn, log: &mut Vec<u32>) -> u32 {
    log.push(conn.row);
    1
}

#[cache_put(stock(1))]
fn by_put(conn: &mut Conn) -> u32 {
    conn.row
}

const WRITES: [fn(&mut Conn); 3] =
    [by_tag, |conn| _ = by_result(conn, &mut Vec::new()), |conn| _ = by_put(conn)];

#[test]
fn a_write_in_a_transaction_pauses_the_caching_of_its_targets() {
    for write in WRITES {
        let clock = ManualClock::new();
        let cache = HydraCache::local().clock(clock.clone()).build();
        runtime_over(cache.clone()).sync_scope(|| {
            stock(&mut plain(1), 1);
            write(&mut open(9));
            assert_eq!(stock(&mut plain(1), 1), 1, "another request before the commit");
            assert_eq!(stock(&mut plain(2), 1), 2, "after the commit");
            assert_eq!((stock(&mut plain(1), 2), stock::peek(2)), (1, Some(1)), "other keys are cached");
            clock.advance(Duration::from_secs(10));
            cache.sweep();
            assert_eq!((stock(&mut plain(2), 1), stock::peek(1)), (2, Some(2)));
        });
    }
}

#[hydracache::test]
async fn a_write_outside_a_transaction_is_no_mistake() {
    for write in WRITES {
        write(&mut plain(5));
        assert_eq!((stock(&mut plain(5), 1), stock::peek(1)), (5, Some(5)));
    }
}

#[hydracache::test]
#[should_panic(expected = "has returned inside an open transaction")]
async fn a_write_in_a_transaction_fails_its_test_also_from_another_thread() {
    drop(tokio::task::spawn_blocking(|| by_tag(&mut open(1))).await);
}

#[invalidates(tags = ["stock:1"], stock(*result), new_row)]
fn commits(conn: &mut Conn) -> u32 {
    conn.is_open = true;
    for write in WRITES {
        write(conn);
    }
    conn.is_open = false;
    1
}

#[hydracache::test]
async fn the_function_that_commits_may_repeat_the_targets() {
    commits(&mut plain(1));
    assert_eq!((stock(&mut plain(2), 1), stock::peek(1)), (2, Some(2)));
}

#[invalidates(stock(2))]
fn forgets_a_target(conn: &mut Conn) {
    by_tag(&mut open(conn.row));
}

#[hydracache::test]
#[should_panic(expected = "with the same targets")]
async fn other_targets_of_the_function_that_commits_do_not_count() {
    forgets_a_target(&mut plain(1));
}

/// Its result borrows from the argument.
#[invalidates(all(stock))]
fn first<'a, T: ?Sized>(#[cfg(any())] absent: &mut Conn, rows: &'a mut [&'a mut T], _: &mut u8) -> &'a mut T {
    rows[0]
}

#[test]
fn a_write_may_take_any_other_mutable_reference() {
    isolated_sync(|| assert_eq!(*first(&mut [&mut 7], &mut 0), 7));
}

/// `tests/older-drivers` has the same with rusqlite.
struct LiteConnection(bool);

impl LiteConnection {
    fn is_autocommit(&self) -> bool {
        self.0
    }
}

#[hydracache::cached(skip(db))]
fn is_committed(db: &LiteConnection) -> bool {
    db.0
}

#[hydracache::cached(skip(db))]
fn behind_guard(db: &std::sync::MutexGuard<'_, LiteConnection>) -> bool {
    db.0
}

#[hydracache::test]
async fn a_shared_connection_is_asked_for_autocommit() {
    for state in [false, true, false, true] {
        let db = std::sync::Mutex::new(LiteConnection(state));
        let db = db.lock().unwrap();
        assert_eq!([is_committed(&db), behind_guard(&db)], [state; 2]);
    }
    assert_eq!([is_committed::stats().hits, behind_guard::stats().hits], [1; 2]);
}

#[hydracache::test]
async fn a_write_of_all_tags_with_a_prefix_in_a_transaction_is_covered_by_the_same_write_around_it() {
    #[invalidates(tags = ["stock:*"])]
    fn empty_shelves(conn: &mut Conn) {
        conn.row = 0;
    }

    #[invalidates(tags = ["stock:*"])]
    fn close_shop() {
        empty_shelves(&mut open(0));
    }

    close_shop();
    assert_eq!([stock(&mut plain(1), 7), stock(&mut plain(2), 7)], [1, 1]);
}
