//! Writes that take `&mut self` in a trait that is implemented for a type of the driver.
#![cfg(feature = "sqlx-sqlite")]

use hydracache::prelude::*;
use sqlx::{Connection as _, Sqlite, SqliteConnection, Transaction};

#[cached]
fn stock() -> i32 {
    0
}

async fn connect() -> SqliteConnection {
    SqliteConnection::connect("sqlite::memory:").await.unwrap()
}

async fn select_one(conn: &mut SqliteConnection) -> i32 {
    sqlx::query_scalar("select 1").fetch_one(conn).await.unwrap()
}

trait Restock {
    async fn restock(&mut self) -> i32;
}

impl Restock for SqliteConnection {
    #[cache_put(stock())]
    async fn restock(&mut self) -> i32 {
        select_one(self).await
    }
}

impl Restock for Transaction<'_, Sqlite> {
    #[cache_put(stock())]
    async fn restock(&mut self) -> i32 {
        select_one(self).await
    }
}

#[async_trait::async_trait]
trait BoxedRestock {
    async fn boxed_restock(&mut self) -> i32;

    /// Its future does not borrow `self`.
    async fn forget(&mut self);
}

#[async_trait::async_trait]
impl BoxedRestock for SqliteConnection {
    #[cache_put(stock())]
    async fn boxed_restock(&mut self) -> i32 {
        select_one(self).await
    }

    #[invalidates(stock())]
    async fn forget(&mut self) {}
}

#[tokio::test]
async fn a_value_that_is_rolled_back_is_not_stored() {
    for way in ["connection", "transaction", "boxed"] {
        let runtime = Runtime::builder().cache(HydraCache::local()).build().unwrap();
        let _runtime = runtime.enter();
        let mut conn = connect().await;
        let mut tx = conn.begin().await.unwrap();
        match way {
            "connection" => SqliteConnection::restock(&mut tx).await,
            "transaction" => tx.restock().await,
            _ => tx.boxed_restock().await,
        };
        tx.rollback().await.unwrap();
        assert_eq!(stock(), 0, "{way}");
        let [problem] = runtime.problems().try_into().unwrap();
        assert!(problem.contains("has returned inside an open transaction"), "{way}: {problem}");
    }
}

#[hydracache::test]
async fn outside_a_transaction_the_value_is_stored() {
    // A write stores values only for a function that has loaded one.
    stock();
    let mut conn = connect().await;
    conn.restock().await;
    assert_eq!(stock::peek(), Some(1));
    conn.forget().await;
    assert_eq!(stock::peek(), None);
    drop(conn.begin().await.unwrap());
    conn.boxed_restock().await;
    assert_eq!(stock::peek(), Some(1), "a transaction that was dropped is not open");
}

#[hydracache::test]
async fn a_type_of_the_program_is_not_asked() {
    struct Lazy(Option<SqliteConnection>);

    impl hydracache::connection::InTransaction for Lazy {
        fn is_in_transaction(&mut self) -> bool {
            panic!("it has not connected yet")
        }
    }

    impl Restock for Lazy {
        #[cache_put(stock())]
        async fn restock(&mut self) -> i32 {
            select_one(self.0.insert(connect().await)).await
        }
    }

    stock();
    Lazy(None).restock().await;
    assert_eq!(stock::peek(), Some(1));
}
