//! The conformance suite that every adapter must pass on every database.
//!
//! `HYDRACACHE_COMMITS` sets the number of commits in the stale-read race. The default is 300. The test
//! command runs that race once for each database and each driver, and the soak runs the other pairs.
#![cfg(all(feature = "sqlx-sqlite", feature = "sqlx-postgres", feature = "sqlx-mysql"))]
#![allow(clippy::unwrap_used, reason = "a test that panics fails")]

mod behaviours;
mod harness;
#[macro_use]
mod suite;

db_suite!(
    #[ignore = "only in the soak"]
    sqlx_on_sqlite,
    crate::harness::on_sqlx::OnSqlx<sqlx::Sqlite>
);
db_suite!(
    #[ignore = "only in the soak"]
    sqlx_on_postgres,
    crate::harness::on_sqlx::OnSqlx<sqlx::Postgres>
);
db_suite!(
    #[ignore = "only in the soak"]
    sqlx_on_mariadb,
    crate::harness::on_sqlx::OnSqlx<sqlx::MySql>
);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_race_on_mysql_has_no_stale_read() {
    if let Some(suite) = harness::Suite::<harness::on_sqlx::OnSqlx<sqlx::MySql>>::on_mysql().await {
        behaviours::races::no_read_is_older_than_an_acknowledged_commit(suite).await;
    }
}

async fn no_locked_update_is_lost_on_mysql<A: harness::Adapter>() {
    if let Some(suite) = harness::Suite::<A>::on_mysql().await {
        behaviours::races::each_holder_of_a_lock_reads_the_update_of_the_one_before(suite).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn on_mysql_sqlx_loses_no_locked_update() {
    no_locked_update_is_lost_on_mysql::<harness::on_sqlx::OnSqlx<sqlx::MySql>>().await;
}

#[cfg(feature = "sea-orm-mysql")]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn on_mysql_sea_orm_loses_no_locked_update() {
    no_locked_update_is_lost_on_mysql::<harness::on_sea_orm::OnSeaOrm<harness::on_sea_orm::MariaDb>>().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn on_mysql_a_rollback_invalidates_only_if_it_leaves_changes() {
    let start = harness::Suite::<harness::on_sqlx::OnSqlx<sqlx::MySql>>::on_mysql;
    if let (Some(clean), Some(changed)) = (start().await, start().await) {
        behaviours::transactions::a_rollback_invalidates_nothing(clean).await;
        behaviours::transactions::changes_that_a_rollback_leaves_are_invalidated(changed).await;
    }
}

#[cfg(feature = "sea-orm-sqlite")]
db_suite!(
    #[ignore = "only in the soak"]
    sea_orm_on_sqlite,
    crate::harness::on_sea_orm::OnSeaOrm<crate::harness::on_sea_orm::Sqlite>
);
#[cfg(feature = "sea-orm-postgres")]
db_suite!(
    #[ignore = "only in the soak"]
    sea_orm_on_postgres,
    crate::harness::on_sea_orm::OnSeaOrm<crate::harness::on_sea_orm::Postgres>
);
#[cfg(feature = "sea-orm-mysql")]
db_suite!(sea_orm_on_mariadb, crate::harness::on_sea_orm::OnSeaOrm<crate::harness::on_sea_orm::MariaDb>);

#[cfg(all(feature = "diesel-r2d2", feature = "diesel-sqlite", feature = "diesel-postgres"))]
mod diesel_blocking {
    db_suite!(
        on_sqlite,
        crate::harness::on_diesel::OnDiesel<hydracache_db::diesel::diesel::SqliteConnection>
    );
    db_suite!(
        #[ignore = "only in the soak"]
        on_postgres,
        crate::harness::on_diesel::OnDiesel<hydracache_db::diesel::diesel::PgConnection>
    );
}

#[cfg(all(
    feature = "diesel-async-deadpool",
    feature = "diesel-async-postgres",
    feature = "diesel-async-mysql"
))]
mod diesel_async {
    db_suite!(on_postgres, crate::harness::on_diesel_async::OnPostgres);
    db_suite!(
        #[ignore = "only in the soak"]
        on_mariadb,
        crate::harness::on_diesel_async::OnMariaDb
    );

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn on_mysql_no_locked_update_is_lost() {
        crate::no_locked_update_is_lost_on_mysql::<crate::harness::on_diesel_async::OnMariaDb>().await;
    }
}
