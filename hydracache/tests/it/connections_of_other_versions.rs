//! Connections that no feature knows. The traits here have the shape of those of sqlx, and
//! `tests/older-drivers` tests the real ones.

use std::time::Duration;

use hydracache::__private::connection::recognise_sqlx;
use hydracache::prelude::*;
use hydracache::testing::ManualClock;

/// As in sqlx 0.8.4.
trait Answers {
    fn is_in_transaction(&self) -> bool;
}

/// As in sqlx 0.8.3.
trait Silent {}

// The attributes generate this for each sqlx in `[dependencies]`.
recognise_sqlx!(of_recent, super::Answers);
recognise_sqlx!(of_old, super::Silent);

struct Recent(bool);

impl Answers for Recent {
    fn is_in_transaction(&self) -> bool {
        self.0
    }
}

struct Old;

impl Silent for Old {}

/// Only the name of its type shows the driver, as when a feature is missing.
mod diesel {
    pub(super) struct PgConnection;
}

#[cached(skip(conn, row))]
fn on_recent(conn: &mut impl Answers, row: u32) -> u32 {
    row + u32::from(conn.is_in_transaction())
}

#[hydracache::test]
async fn a_read_is_cached_only_outside_a_transaction() {
    let calls = [(true, 10), (false, 20), (false, 30), (true, 40)];
    assert_eq!(calls.map(|(is_open, row)| on_recent(&mut Recent(is_open), row)), [11, 20, 20, 41]);
}

#[hydracache::test]
#[should_panic(expected = "has returned inside an open transaction")]
async fn a_write_in_a_transaction_is_seen_behind_a_pointer() {
    #[invalidates(stock())]
    fn write(conn: &mut Box<Recent>) {
        conn.0 = true;
    }

    write(&mut Box::new(Recent(true)));
}

#[cached(skip(conn, row))]
fn on_old(conn: &mut Old, row: u32) -> u32 {
    execute(conn);
    row
}

fn execute<C>(_: &mut C) {}

fn assert_reported(text: &str) {
    let problems = Runtime::current().problems();
    assert_eq!(problems.iter().filter(|problem| problem.contains(text)).count(), 1, "{problems:?}");
}

#[hydracache::test]
async fn a_read_that_cannot_tell_bypasses_the_cache() {
    assert_eq!((on_old(&mut Old, 1), on_old(&mut Old, 2), on_old::peek()), (1, 2, None));
    assert_reported("Update sqlx to 0.8.4");
}

#[cached(skip(row))]
fn stock(row: u32) -> u32 {
    row
}

#[invalidates(stock())]
fn write_on_old(conn: &mut Old) {
    execute(conn);
}

#[cache_put(stock())]
fn put_on_old(conn: &mut Box<Old>) -> u32 {
    execute(conn);
    2
}

#[invalidates(stock())]
fn write_on_any<C>(conn: &mut C) {
    execute(conn);
}

#[cache_put(stock())]
fn put_on_any<C>(conn: &mut C) -> u32 {
    execute(conn);
    2
}

/// Calls `write`, reads the row 1, and after the `abandoned_write_timeout` the row 3. Returns both answers.
fn reads_after(write: impl FnOnce()) -> [u32; 2] {
    let clock = ManualClock::new();
    let cache = HydraCache::local().clock(clock.clone()).build();
    crate::support::runtime_over(cache.clone()).sync_scope(|| {
        stock(0);
        write();
        let first = stock(1);
        let is_paused = stock::peek().is_none();
        clock.advance(Duration::from_secs(10));
        cache.sweep();
        let second = stock(3);
        assert_eq!(is_paused, second == 3, "caching pauses exactly if the write may commit later");
        [first, second]
    })
}

#[test]
fn a_write_that_cannot_tell_stores_nothing_and_invalidates_twice() {
    let writes: [(fn(), &str); 4] = [
        (|| write_on_old(&mut Old), "needs sqlx 0.8.4"),
        (|| _ = put_on_old(&mut Box::new(Old)), "needs sqlx 0.8.4"),
        (|| write_on_any(&mut diesel::PgConnection), "needs the `diesel` feature"),
        (|| _ = put_on_any(&mut diesel::PgConnection), "needs the `diesel` feature"),
    ];
    for (write, advice) in writes {
        let reads = reads_after(|| {
            write();
            assert_reported(advice);
        });
        assert_eq!(reads, [1, 3]);
    }
}

#[test]
fn a_path_that_only_resembles_a_driver_is_no_connection() {
    mod sqlx_shop {
        pub(super) struct WsConnection;
    }
    mod biodiesel {
        pub(super) struct PipeConnection;
    }

    assert_eq!(reads_after(|| _ = put_on_any(&mut sqlx_shop::WsConnection)), [2, 2]);
    assert_eq!(reads_after(|| _ = put_on_any(&mut biodiesel::PipeConnection)), [2, 2]);
}

#[test]
fn a_driver_for_sqlx_from_other_authors_is_a_connection() {
    mod sqlx_exasol {
        pub(super) mod connection {
            pub(crate) struct ExaConnection;
        }
    }

    assert_eq!(reads_after(|| _ = put_on_any(&mut sqlx_exasol::connection::ExaConnection)), [1, 3]);
}

#[test]
fn other_writes_cost_no_second_load() {
    #[invalidates(stock())]
    fn commits() {
        write_on_old(&mut Old);
    }

    assert_eq!(reads_after(commits), [1, 1]);
    assert_eq!(reads_after(|| write_on_any(&mut vec![0])), [1, 1]);
    assert_eq!(reads_after(|| _ = put_on_any(&mut vec![0])), [2, 2]);
}
