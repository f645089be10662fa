//! Row-level security on the outbox, which makes it look empty.

use std::time::Duration;

use hydracache::Runtime;
use hydracache_db::outbox::{OutboxBus, OutboxFollower, OutboxRelay};
use hydracache_runtime::{CacheOptions, HydraCache};
use sqlx::PgPool;

use crate::pg_change_feed::{Service, advised_sql, problem, run, runtime_of, servers, until};

const SECURE: &str = "alter table hydracache_outbox enable row level security";
const HIDDEN: &str = "row-level security hides";
const UPDATE: &str = "update users set name = 'Augusta' where id = 1";

struct Database {
    owner: PgPool,
    /// Has all privileges, but owns nothing.
    app: PgPool,
    role: String,
}

impl Database {
    async fn new() -> Option<Self> {
        let owner = Service::start().await?.pool;
        // The capital letter needs quotes in the advice.
        let role = servers::unique("App");
        let app = PgPool::connect_lazy_with((*owner.connect_options()).clone().options([("role", &role)]));
        let database = Self { owner, app, role };
        database.run("create role APP; grant all on all tables in schema public to APP").await;
        Some(database)
    }

    async fn run(&self, sql: &str) {
        run(&self.owner, &sql.replace("APP", &format!("\"{}\"", self.role))).await;
    }

    async fn error_at_start(&self) -> Option<String> {
        let follower = OutboxFollower::new(self.app.clone()).apply_to_cache(&HydraCache::local().build());
        follower.start().await.err().map(|error| error.to_string())
    }
}

async fn cache_users(runtime: &Runtime) {
    for user in ["user:1", "user:2"] {
        runtime.default_cache().put(user, 1, CacheOptions::new().tag(user)).await.unwrap();
    }
}

async fn cached_users(runtime: &Runtime) -> [bool; 2] {
    let cache = runtime.default_cache();
    [cache.contains_key("user:1").await, cache.contains_key("user:2").await]
}

#[tokio::test]
async fn a_follower_starts_only_if_it_can_see_the_rows() {
    let Some(database) = Database::new().await else { return };
    database.run(SECURE).await;
    database.run("grant pg_monitor to APP").await;
    for (policy, is_hidden) in [
        ("for insert with check (true)", true),
        ("with check (true)", true),
        ("using (false)", true),
        ("as restrictive using (true)", true),
        ("to pg_signal_backend using (true)", true),
        ("for select to pg_monitor using (true)", false),
        ("using (current_user like 'App%')", false),
        ("using ((select current_user) like 'App%')", false),
        ("using (current_user = 'other')", true),
        ("using (current_setting('app.admin', true)::boolean)", true),
        ("using (name like 'user:2%')", true),
    ] {
        database.run(&format!("create policy one on hydracache_outbox {policy}")).await;
        let error = database.error_at_start().await;
        assert_eq!(error.map(|error| error.contains(HIDDEN)), is_hidden.then_some(true), "{policy}");
        database.run("drop policy one on hydracache_outbox").await;
    }
    for exemption in
        ["alter role APP bypassrls", "alter role APP nobypassrls; alter table hydracache_outbox owner to APP"]
    {
        database.run(exemption).await;
        assert_eq!(database.error_at_start().await, None, "{exemption}");
        let runtime = runtime_of(HydraCache::local());
        OutboxRelay::new(database.app.clone())
            .publish_for_cache(runtime.default_cache())
            .run_once()
            .await
            .unwrap();
        assert_eq!(problem(&runtime, HIDDEN), None, "{exemption}");
    }
    database.run("alter table hydracache_outbox force row level security").await;
    assert!(database.error_at_start().await.unwrap().contains(HIDDEN));
}

#[tokio::test]
async fn a_running_follower_fails_until_the_policy_is_added_and_loses_no_row() {
    let Some(database) = Database::new().await else { return };
    let runtime = runtime_of(HydraCache::local());
    let follower = OutboxFollower::new(database.app.clone()).max_lag(Duration::from_secs(600));
    let follower = follower.apply_to_cache(runtime.default_cache()).start().await.unwrap();
    cache_users(&runtime).await;
    database.run(&format!("{SECURE}; {UPDATE}")).await;
    let error = follower.caught_up().await.unwrap_err().to_string();
    assert!(!follower.status().connected && problem(&runtime, HIDDEN).is_some());
    assert_eq!(cached_users(&runtime).await, [false; 2], "it knows that it misses rows");

    database.run(advised_sql(&error)).await;
    follower.caught_up().await.unwrap();
    assert_eq!(cached_users(&runtime).await, [false, true]);
    assert_eq!(problem(&runtime, HIDDEN), None);
}

#[tokio::test]
async fn a_relay_reports_it_and_publishes_the_rows_later() {
    let Some(database) = Database::new().await else { return };
    let runtime = runtime_of(HydraCache::local());
    cache_users(&runtime).await;
    database.run(&format!("{SECURE}; {UPDATE}")).await;
    let relay = OutboxRelay::new(database.app.clone()).publish_for_cache(runtime.default_cache());
    assert_eq!(relay.run_once().await.unwrap().published, 0);
    assert_eq!(cached_users(&runtime).await, [false; 2], "it knows that it misses rows");

    cache_users(&runtime).await;
    database.run(advised_sql(&problem(&runtime, HIDDEN).unwrap())).await;
    assert_eq!(relay.run_once().await.unwrap().published, 1);
    assert_eq!(cached_users(&runtime).await, [false, true]);
    assert_eq!(problem(&runtime, HIDDEN), None);
}

#[tokio::test]
async fn a_policy_that_may_filter_the_rows_counts_as_hiding_them() {
    let all = "create policy everything on hydracache_outbox using (true)";
    let restrictive = "create policy \"Only 2\" on hydracache_outbox as restrictive";
    for policies in [
        "create policy APP on hydracache_outbox using (name like 'user:2%')".to_owned(),
        format!("{all}; {restrictive} using (name like 'user:2%')"),
        format!("{all}; {restrictive} for select using (current_user = 'other')"),
        format!("{all}; revoke select on pg_policy from public"),
        format!("{all}; revoke select on pg_depend from public"),
    ] {
        let Some(database) = Database::new().await else { return };
        let [followed, relayed] = [(); 2].map(|()| runtime_of(HydraCache::local()));
        let follower = OutboxFollower::new(database.app.clone()).max_lag(Duration::from_secs(600));
        let follower = follower.apply_to_cache(followed.default_cache()).start().await.unwrap();
        let relay = OutboxRelay::new(database.app.clone()).publish_for_cache(relayed.default_cache());
        cache_users(&followed).await;
        cache_users(&relayed).await;
        database.run(&format!("{SECURE}; {policies}; {UPDATE}")).await;
        let caught_up = follower.caught_up().await;
        relay.run_once().await.unwrap();
        assert_eq!(cached_users(&followed).await, [false; 2], "{policies}");
        assert_eq!(cached_users(&relayed).await, [false; 2], "{policies}");

        let error = caught_up.unwrap_err().to_string();
        assert_eq!(database.error_at_start().await.unwrap(), error);
        run(&database.owner, advised_sql(&error)).await;
        follower.caught_up().await.unwrap();
        assert_eq!(cached_users(&followed).await, [false, true], "{policies}");
        assert_eq!(relay.run_once().await.unwrap().published, 1);
    }
}

#[tokio::test]
async fn a_policy_may_look_up_the_role_in_another_table() {
    let Some(database) = Database::new().await else { return };
    database.run(&format!("{SECURE}; create table readers as select 'APP'::regrole as reader")).await;
    database.run("grant select on readers to APP").await;
    let listed = "select from readers where reader = quote_ident(current_user)::regrole";
    for (condition, is_hidden) in [
        (format!("exists ({listed})"), false),
        (format!("not exists ({listed})"), true),
        (format!("exists ({listed} and name like 'user:2%')"), true),
        (format!("exists ({listed} and hydracache_outbox::text like '%user:2%')"), true),
    ] {
        database.run(&format!("create policy one on hydracache_outbox using ({condition})")).await;
        let error = database.error_at_start().await;
        assert_eq!(error.map(|error| error.contains(HIDDEN)), is_hidden.then_some(true), "{condition}");
        database.run("drop policy one on hydracache_outbox").await;
    }
}

/// A function that the role may run in a policy, but cannot call by its name.
const PRIVATE_FUNCTION: &str =
    "create schema private; create function private.may_read() returns boolean return true";

#[tokio::test]
async fn conditions_that_do_not_decide_are_not_evaluated() {
    let Some(database) = Database::new().await else { return };
    let unset = "using (current_setting('app.tenant') = 'acme')";
    let policies = format!(
        "create policy of_tenant on hydracache_outbox {unset};
        create policy of_function on hydracache_outbox using (private.may_read());
        create policy of_others on hydracache_outbox as restrictive to pg_signal_backend {unset};
        create policy everything on hydracache_outbox to APP using (true)"
    );
    database.run(&format!("{SECURE}; {PRIVATE_FUNCTION}; {policies}")).await;
    assert_eq!(database.error_at_start().await, None);

    database.run("create policy nothing on hydracache_outbox as restrictive using (false)").await;
    let error = database.error_at_start().await.unwrap();
    assert_eq!(advised_sql(&error), "drop policy nothing on hydracache_outbox", "{error}");
}

#[tokio::test]
async fn a_condition_that_the_role_cannot_evaluate_gets_advice_that_works() {
    let Some(database) = Database::new().await else { return };
    let policy = "create policy one on hydracache_outbox using (private.may_read())";
    database.run(&format!("{SECURE}; {PRIVATE_FUNCTION}; {policy}")).await;
    let error = database.error_at_start().await.unwrap();
    assert!(error.contains(HIDDEN), "{error}");
    run(&database.owner, advised_sql(&error)).await;
    assert_eq!(database.error_at_start().await, None);
}

#[tokio::test]
async fn a_restrictive_policy_that_hides_nothing_is_accepted() {
    let Some(database) = Database::new().await else { return };
    database.run(&format!("{SECURE}; create policy everything on hydracache_outbox using (true)")).await;
    for (nth, policy) in [
        "to pg_signal_backend using (false)",
        "for delete using (false)",
        "with check (name <> '')",
        "using (current_user like 'App%') with check (name <> '')",
    ]
    .into_iter()
    .enumerate()
    {
        database.run(&format!("create policy p{nth} on hydracache_outbox as restrictive {policy}")).await;
        assert_eq!(database.error_at_start().await, None, "{policy}");
    }
}

#[tokio::test]
async fn a_bus_reports_it_still_publishes_and_receives_the_messages_later() {
    let Some(database) = Database::new().await else { return };
    database
        .run(&format!("{SECURE}; create policy writers on hydracache_outbox for insert with check (true)"))
        .await;
    let process = async |pool: &PgPool| {
        let runtime =
            runtime_of(HydraCache::local().invalidation_bus(OutboxBus::start(pool.clone()).await.unwrap()));
        cache_users(&runtime).await;
        runtime
    };
    let owner = process(&database.owner).await;
    let app = process(&database.app).await;
    owner.default_cache().invalidate_tag("user:1").await.unwrap();
    app.default_cache().invalidate_tag("user:2").await.unwrap();
    until("the owner receives", async || cached_users(&owner).await == [false; 2]).await;
    until("it is reported", async || problem(&app, HIDDEN).is_some()).await;
    assert_eq!(problem(&owner, HIDDEN), None);

    assert_eq!(cached_users(&app).await, [false; 2], "it knows that it misses messages");

    database.run(advised_sql(&problem(&app, HIDDEN).unwrap())).await;
    until("the report is withdrawn", async || problem(&app, HIDDEN).is_none()).await;
    until("the app receives", async || cached_users(&app).await == [false; 2]).await;
    cache_users(&app).await;
    assert_eq!(cached_users(&app).await, [true; 2], "it answers again");

    // The advised policy is enough to publish too.
    database.run("drop policy writers on hydracache_outbox").await;
    app.default_cache().invalidate_tag("user:2").await.unwrap();
}

#[tokio::test]
async fn the_error_for_a_hidden_head_mentions_the_policy() {
    let Some(database) = Database::new().await else { return };
    database.run("alter table hydracache_outbox_head enable row level security").await;
    let relay = OutboxRelay::new(database.app.clone());
    let error = relay.run_once().await.unwrap_err().to_string();
    assert_eq!(database.error_at_start().await.unwrap(), error);
    database.run(&advised_sql(&error).replace("app", "APP")).await;
    relay.run_once().await.unwrap();
}
