//! Poolers between a service and its database.

use std::time::Duration;

use hydracache_db::DbErrorKind;
use sqlx::PgPool;
use test_fixtures::own_server::OwnServer;
use test_tools::proxy::Proxy;

use crate::pg_change_feed::{Service, User, run, servers, until};

/// Checks that a feed says why it polls, and that it does.
async fn assert_polls(service: &Service, reason: &str) {
    until("the feed says why", async || {
        service.feed.status().limitation.is_some_and(|text| text.contains(reason))
    })
    .await;
    let passes = service.feed.status().passes;
    let polled = until("it polls", async || service.feed.status().passes > passes + 70);
    tokio::time::timeout(Duration::from_secs(25), polled).await.expect("more often than once a second");
    service.name(1).await;
    run(&service.pool, "update users set name = 'Augusta' where id = 1").await;
    until("the change arrives", async || service.name(1).await.as_deref() == Some("Augusta")).await;
}

#[tokio::test]
async fn a_feed_behind_pgbouncer_says_that_it_polls() {
    let Some(server) = OwnServer::postgres().await else { return };
    let Some(pooler) = server.pgbouncer().await else { return };
    let direct = Service::on(server.pool().await).await;
    let pooled = Service { pool: direct.pool.clone(), ..Service::following(pooler.pool().await).await };
    assert_polls(&pooled, "session mode").await;
    assert_eq!(pooled.feed.status().failures, 0);

    // Its statements have the same names as those of the first one, on the only connection to the server.
    let second =
        hydracache_db::postgres::change_feed(pooler.pool().await).apply_to(&pooled.users).start().await;
    let error = second.unwrap_err().to_string();
    assert!(error.contains("PgBouncer") && !error.contains("migrat"), "{error}");
}

#[tokio::test]
async fn a_feed_polls_where_transactions_can_be_prepared() {
    let Some(service) = Service::start().await else { return };
    assert_polls(&service, "max_prepared_transactions").await;
}

/// pgcat sends the first when it has lost the server, and also after the server has committed.
#[tokio::test]
async fn a_commit_that_a_pooler_reports_as_fatal_invalidates() {
    for code in ["58000", "53300"] {
        let Some(url) = servers::postgres().await else { return };
        let service = Service::on(PgPool::connect(&url).await.unwrap()).await;
        run(&service.pool, "alter table users disable trigger user").await;
        let proxy = Proxy::to(&url);
        let fields = format!("SFATAL\0VFATAL\0C{code}\0Merror receiving data from server\0\0");
        let length = u32::try_from(4 + fields.len()).unwrap().to_be_bytes();
        let pooled = PgPool::connect(&proxy.url).await.unwrap();
        service.name(1).await;
        let mut tx = service.users.begin(&pooled).await.unwrap();
        sqlx::query("update users set name = 'Augusta' where id = 1").execute(&mut *tx).await.unwrap();
        tx.invalidates_entity::<User>(1);
        proxy.trap("commit", [&b"E"[..], &length, fields.as_bytes()].concat());
        assert_eq!(tx.commit().await.unwrap_err().kind(), DbErrorKind::CommitUnknown);
        assert_eq!(service.name(1).await.as_deref(), Some("Augusta"));
    }
}
