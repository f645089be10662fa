//! The report of a table whose writes keep flushing the cache.

use hydracache_db::outbox::OutboxRelay;
use hydracache_db::postgres::{table_triggers, triggers};
use hydracache_runtime::HydraCache;

use crate::pg_change_feed::{Service, User, advised_sql, problem, run, runtime_of};

const FLUSHES: &str = "the triggers of `users` have caused 10 flushes";
const UPDATE: &str = "update users set name = name || '!' where id = 1";

impl Service {
    /// Repeats a write, and returns the problem that appears with the tenth.
    pub(super) async fn problem_of_ten(&self, write: &str, cause: &str) -> String {
        let runtime = runtime_of(self.users.cache().clone());
        for _ in 0..10 {
            assert_eq!(problem(&runtime, cause), None);
            self.write(write).await;
        }
        problem(&runtime, cause).unwrap()
    }
}

#[tokio::test]
async fn large_statements_are_reported_with_their_table() {
    let Some(service) = Service::start().await else { return };
    let two_functions = triggers::<User>().unwrap().with_tag("profile:{id}").unwrap();
    two_functions.row_limit(2).install(&service.pool).await.unwrap();
    for (write, cause) in [
        ("update users set name = 'x'", "exceeded the `row_limit`"),
        ("truncate users", "because of `truncate`"),
    ] {
        assert!(service.problem_of_ten(write, cause).await.contains(FLUSHES));
    }
}

#[tokio::test]
async fn a_changed_column_is_reported_with_a_fix_that_works() {
    let Some(service) = Service::start().await else { return };
    run(&service.pool, "alter table users add team int default 1").await;
    for (tag, change, cause) in [
        ("team:{team}", "rename team to crew", "SQLSTATE 42703"),
        ("team:{crew}", "alter crew type numeric", "unsupported type"),
    ] {
        table_triggers("users", tag).unwrap().install(&service.pool).await.unwrap();
        run(&service.pool, &format!("alter table users {change}")).await;
        let problem = service.problem_of_ten(UPDATE, cause).await;
        assert!(problem.contains(FLUSHES), "{problem}");
        run(&service.pool, advised_sql(&problem)).await;
        assert!(!service.ends_everything(UPDATE).await);
    }
}

#[tokio::test]
async fn a_relay_reports_it_too() {
    let Some(Service { pool, .. }) = Service::start().await else { return };
    let runtime = runtime_of(HydraCache::local());
    let relay = OutboxRelay::new(pool.clone()).publish_for_cache(runtime.default_cache());
    for (write, is_reported) in [(UPDATE, false), ("truncate users", true)] {
        for _ in 0..10 {
            run(&pool, write).await;
            relay.run_once().await.unwrap();
        }
        assert_eq!(problem(&runtime, "flushes").is_some(), is_reported);
    }
}
