//! Blocking Diesel, with and without its hook.
#![cfg(all(feature = "diesel-postgres", feature = "diesel-r2d2", feature = "diesel-sqlite"))]

use std::ops::{Deref, DerefMut};
use std::sync::mpsc;

use diesel::connection::{
    AnsiTransactionManager as Manager, InstrumentationEvent, SimpleConnection as _, TransactionManager as _,
};
use diesel::dsl::sql;
use diesel::prelude::*;
use diesel::r2d2::{ConnectionManager, Pool, PooledConnection};
use diesel::result::Error;
use diesel::sql_types::Integer;
use hydracache::connection::CommitHook;
use hydracache::prelude::*;

use crate::servers;

#[cached(skip(conn), tags = ["counter"])]
fn counter(conn: &mut PgConnection) -> QueryResult<i32> {
    diesel::select(sql::<Integer>("(select max(n) from counter)")).get_result(conn)
}

#[invalidates(tags = ["counter"])]
fn increment(conn: &mut impl Connection) -> QueryResult<()> {
    conn.batch_execute("update counter set n = n + 1")
}

#[cache_put(counter())]
fn set(conn: &mut PgConnection, n: i32) -> QueryResult<i32> {
    conn.batch_execute(&format!("update counter set n = {n}")).map(|()| n)
}

/// Two connections to a new database.
fn connections() -> Option<([PgConnection; 2], String)> {
    let servers::Fresh { server, create, url } = servers::fresh_postgres()?;
    PgConnection::establish(&server).unwrap().batch_execute(&create).unwrap();
    let mut both = [(); 2].map(|()| PgConnection::establish(&url).unwrap());
    both[0].batch_execute("create table counter (n int unique deferrable initially deferred); insert into counter values (0)").unwrap();
    Some((both, url))
}

#[hydracache::test]
async fn with_the_hook_a_write_invalidates_at_the_commit() {
    let Some(([mut writer, mut other], _)) = connections() else { return };
    let (events, seen) = mpsc::channel();
    writer.set_instrumentation(CommitHook::around(move |_: InstrumentationEvent<'_>| _ = events.send(())));
    let nested = writer.transaction(|conn| {
        conn.transaction(increment)?;
        assert_eq!((counter(conn)?, counter(&mut other)?), (1, 0));
        assert_eq!(counter::peek(), None, "the row is hidden until the transaction ends");
        QueryResult::Ok(())
    });
    assert_eq!((nested, counter(&mut other)), (Ok(()), Ok(1)));
    writer.build_transaction().serializable().run(|conn| set(conn, 5)).unwrap();
    assert_eq!((counter::peek(), counter(&mut other)), (None, Ok(5)));
    assert!(seen.try_iter().count() > 10, "the instrumentation of the program gets all events");
}

#[hydracache::test]
async fn with_the_hook_a_transaction_that_fails_invalidates_nothing() {
    let Some(([mut writer, mut other], _)) = connections() else { return };
    writer.set_instrumentation(CommitHook::new());
    counter(&mut other).unwrap();
    writer.transaction(|conn| set(conn, 9).and(Err::<(), _>(Error::RollbackTransaction))).unwrap_err();
    let refused =
        writer.transaction(|conn| increment(conn).and(conn.batch_execute("insert into counter values (1)")));
    refused.unwrap_err();
    writer.transaction(|conn| conn.batch_execute("select 1")).unwrap();
    assert_eq!(counter::peek(), Some(0));
    increment(&mut writer).unwrap();
    assert_eq!(counter(&mut other), Ok(1), "outside a transaction nothing waits");
}

/// With this result, the attribute cannot ask the connection again.
#[invalidates(tags = ["counter"])]
fn write_with(conn: &mut PgConnection, step: fn(&mut PgConnection) -> QueryResult<()>) -> Option<()> {
    step(conn).ok()
}

#[invalidates(tags = ["counter"])]
fn begin(conn: &mut SqliteConnection) -> QueryResult<()> {
    Manager::begin_transaction(conn)
}

#[invalidates(tags = ["counter"])]
fn commit(conn: &mut SqliteConnection) -> QueryResult<()> {
    Manager::commit_transaction(conn)
}

#[hydracache::test]
async fn with_the_hook_a_write_may_begin_or_commit_its_transaction() {
    let Some(([mut writer, mut other], _)) = connections() else { return };
    writer.set_instrumentation(CommitHook::new());
    write_with(&mut writer, |conn| Manager::begin_transaction(conn).and(add_one(conn))).unwrap();
    assert_eq!(counter(&mut other), Ok(0));
    Manager::commit_transaction(&mut writer).unwrap();
    assert_eq!(counter(&mut other), Ok(1));

    Manager::begin_transaction(&mut writer).unwrap();
    write_with(&mut writer, |conn| add_one(conn).and(Manager::commit_transaction(conn))).unwrap();
    assert_eq!(counter(&mut other), Ok(2));

    Manager::begin_transaction(&mut writer).unwrap();
    write_with(&mut writer, |conn| {
        add_one(conn).and(Manager::commit_transaction(conn)).and(Manager::begin_transaction(conn))
    })
    .unwrap();
    Manager::rollback_transaction(&mut writer).unwrap();
    assert_eq!(counter(&mut other), Ok(3));

    begin_and_set(&mut writer, 9).unwrap();
    Manager::rollback_transaction(&mut writer).unwrap();
    assert_eq!(counter(&mut other), Ok(3));
}

type Count = i32;

#[cache_put(counter())]
fn begin_and_set(conn: &mut PgConnection, n: Count) -> QueryResult<Count> {
    Manager::begin_transaction(conn)?;
    conn.batch_execute(&format!("update counter set n = {n}")).map(|()| n)
}

fn add_one(conn: &mut PgConnection) -> QueryResult<()> {
    conn.batch_execute("update counter set n = n + 1")
}

#[hydracache::test]
#[should_panic(expected = "has returned inside an open transaction")]
async fn without_the_hook_a_write_that_begins_a_transaction_fails_its_test() {
    begin(&mut sqlite()).unwrap();
}

#[hydracache::test]
async fn without_the_hook_a_write_that_commits_is_no_mistake() {
    let mut conn = sqlite();
    Manager::begin_transaction(&mut conn).unwrap();
    assert_eq!(commit(&mut conn), Ok(()));
}

#[hydracache::test]
async fn a_commit_with_an_unknown_outcome_invalidates() {
    let Some(([mut writer, mut other], _)) = connections() else { return };
    writer.set_instrumentation(CommitHook::new());
    counter(&mut other).unwrap();
    let cut = "select pg_terminate_backend(pid, 60000) from pg_stat_activity \
               where datname = current_database() and pid <> pg_backend_pid()";
    writer.transaction(|conn| increment(conn).and(other.batch_execute(cut))).unwrap_err();
    assert_eq!((counter(&mut other), counter::peek()), (Ok(0), None));
}

#[test]
fn without_the_hook_no_old_row_is_cached() {
    let Some(([mut writer, mut other], _)) = connections() else { return };
    Runtime::isolated().sync_scope(|| {
        writer.transaction(|conn| increment(conn).and(counter(&mut other))).unwrap();
        assert_eq!(counter(&mut other), Ok(1));
    });
}

fn sqlite() -> SqliteConnection {
    let mut conn = SqliteConnection::establish(":memory:").unwrap();
    conn.batch_execute("create table counter as select 0 as n").unwrap();
    conn
}

#[hydracache::test]
#[should_panic(expected = "install `hydracache::connection::CommitHook`")]
async fn without_the_hook_a_write_in_a_transaction_fails_its_test() {
    sqlite().transaction(increment).unwrap();
}

#[hydracache::test]
async fn a_test_transaction_is_no_mistake() {
    let mut conn = sqlite();
    conn.begin_test_transaction().unwrap();
    conn.transaction(increment).and(increment(&mut conn)).unwrap();
}

type Pooled = PooledConnection<ConnectionManager<PgConnection>>;

/// As the request guards of web frameworks.
struct Guard(Pooled);

impl Deref for Guard {
    type Target = Pooled;

    fn deref(&self) -> &Pooled {
        &self.0
    }
}

impl DerefMut for Guard {
    fn deref_mut(&mut self) -> &mut Pooled {
        &mut self.0
    }
}

#[cached(skip(conn))]
fn on_pooled(conn: &mut Pooled) -> QueryResult<i32> {
    counter::uncached(conn)
}

#[cached(skip(conn))]
fn on_guard(conn: &mut Guard) -> QueryResult<i32> {
    counter::uncached(conn)
}

#[hydracache::test]
async fn pooled_and_wrapped_connections_are_recognised() {
    let Some((_, url)) = connections() else { return };
    let mut conn =
        Guard(Pool::builder().max_size(1).build(ConnectionManager::new(url)).unwrap().get().unwrap());
    conn.set_instrumentation(CommitHook::new());
    assert_eq!((on_pooled(&mut conn), on_guard(&mut conn)), (Ok(0), Ok(0)));
    assert_eq!((on_pooled::peek(), on_guard::peek()), (Some(0), Some(0)));
    assert_eq!(conn.transaction(|conn| increment(conn).and(on_pooled(conn))), Ok(1));
    conn.begin_test_transaction().unwrap();
    assert_eq!(on_guard(&mut conn), Ok(1));
}

#[hydracache::test]
async fn a_method_of_the_connection_invalidates_at_the_commit_too() {
    trait Counter {
        fn set(&mut self, n: i32) -> QueryResult<i32>;
    }

    impl Counter for PgConnection {
        #[cache_put(counter())]
        fn set(&mut self, n: i32) -> QueryResult<i32> {
            self.batch_execute(&format!("update counter set n = {n}")).map(|()| n)
        }
    }

    let Some(([mut writer, mut other], _)) = connections() else { return };
    writer.set_instrumentation(CommitHook::new());
    writer
        .transaction(|conn| Counter::set(conn, 9).and(Err::<(), _>(Error::RollbackTransaction)))
        .unwrap_err();
    assert_eq!(counter(&mut other), Ok(0));
    writer.transaction(|conn| Counter::set(conn, 5)).unwrap();
    assert_eq!(counter(&mut other), Ok(5));
}
