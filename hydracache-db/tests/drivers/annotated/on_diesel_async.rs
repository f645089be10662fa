//! diesel-async.
#![cfg(feature = "diesel-async-postgres")]

use diesel::QueryResult;
use diesel::dsl::sql;
use diesel::sql_types::Integer;
use diesel_async::{AnsiTransactionManager, AsyncConnection as _, AsyncPgConnection, RunQueryDsl as _};
use diesel_async::{SimpleAsyncConnection as _, TransactionManager as _};
use hydracache::prelude::*;

use crate::servers;

#[cached(skip(conn))]
async fn counter(conn: &mut AsyncPgConnection) -> QueryResult<i32> {
    diesel::select(sql::<Integer>("(select n from counter)")).get_result(conn).await
}

#[invalidates(counter())]
async fn increment(conn: &mut AsyncPgConnection) -> QueryResult<()> {
    conn.batch_execute("update counter set n = n + 1").await
}

#[tokio::test]
async fn neither_an_uncommitted_nor_an_old_row_is_cached() {
    let Some(servers::Fresh { server, create, url }) = servers::fresh_postgres() else { return };
    let connect = async |url| AsyncPgConnection::establish(url).await.unwrap();
    connect(&server).await.batch_execute(&create).await.unwrap();
    let (writer, other) = (&mut connect(&url).await, &mut connect(&url).await);
    writer.batch_execute("create table counter as select 0 as n").await.unwrap();
    let test = async {
        assert_eq!((counter(other).await, counter::peek()), (Ok(0), Some(0)));
        AnsiTransactionManager::begin_transaction(writer).await.unwrap();
        increment(writer).await.unwrap();
        assert_eq!((counter(writer).await, counter(other).await), (Ok(1), Ok(0)));
        AnsiTransactionManager::commit_transaction(writer).await.unwrap();
        assert_eq!(counter(other).await, Ok(1));
    };
    Runtime::isolated().scope(test).await;
}
