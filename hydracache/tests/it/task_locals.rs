//! Keys that read a task-local: a load in the background never stores the row of another tenant.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures_util::poll;
use hydracache::testing::ManualClock;
use hydracache::{CacheOptions, HydraCache, RefreshOptions, Runtime, cached, cached_impl};

use crate::support::{Desk, finish_refreshes, runtime_over, settle, with_one_blocking_thread};

tokio::task_local!(static TENANT: &'static str);

fn tenant() -> &'static str {
    TENANT.try_with(|tenant| *tenant).unwrap_or("public")
}

fn scoped(name: &str) -> String {
    format!("{}.{name}", tenant())
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Context {
    Lost,
    Carried,
}

/// Runs a test as the tenant `acme`: with and without `carry_context`.
fn as_acme(test: impl AsyncFn(&ManualClock, Context)) {
    for context in [Context::Lost, Context::Carried] {
        let clock = ManualClock::new();
        let mut cache = HydraCache::local().clock(clock.clone());
        if context == Context::Carried {
            cache = cache.carry_context(
                || TENANT.try_with(|tenant| *tenant).ok(),
                |tenant, load| TENANT.sync_scope(*tenant, load),
            );
        }
        let runtime = runtime_over(cache.build());
        with_one_blocking_thread(runtime.scope(TENANT.scope("acme", test(&clock, context))));
    }
}

/// Counts its reads.
#[derive(Debug, Clone, Default)]
struct Table(Arc<AtomicUsize>);

impl Table {
    fn read(&self) -> String {
        format!("{} {}", tenant(), self.0.fetch_add(1, Ordering::SeqCst) + 1)
    }
}

struct NotClone {
    id: u64,
}

/// The value after a refresh.
async fn refreshed(clock: &ManualClock, call: impl AsyncFn(&Table) -> String) -> String {
    let table = Table::default();
    assert_eq!(call(&table).await, "acme 1");
    clock.advance(Duration::from_secs(9));
    assert_eq!(call(&table).await, "acme 1");
    finish_refreshes().await;
    let value = call(&table).await;
    finish_refreshes().await;
    value
}

fn after_refresh(context: Context) -> &'static str {
    if context == Context::Carried { "acme 2" } else { "acme 1" }
}

#[cached(key = (tenant(), request.id), ttl = "10s", refresh_ahead = "2s", skip(table))]
async fn ahead(table: &Table, request: NotClone) -> String {
    table.read()
}

#[cached(key = ("row:{id}", scoped(name), id), ttl = "5s", stale_while_revalidate = "1h", skip(table))]
fn blocking(table: &Table, id: u64, name: &str) -> String {
    table.read()
}

#[cached(key = TENANT.get(), ttl = "10s", refresh_ahead = "2s", skip(table))]
async fn panics_elsewhere(table: &Table) -> String {
    table.read()
}

#[cached_impl(receiver = Table::schema(self))]
impl Table {
    fn schema(&self) -> String {
        format!("{}.{}", tenant(), Arc::as_ptr(&self.0).addr())
    }

    #[cached(ttl = "10s", refresh_ahead = "2s")]
    async fn row(&self, id: u64) -> String {
        self.read()
    }
}

#[test]
fn a_refresh_runs_only_where_its_key_is_the_same() {
    as_acme(async |clock, context| {
        let expected = after_refresh(context);
        assert_eq!(refreshed(clock, async |table| ahead(table, NotClone { id: 1 }).await).await, expected);
        assert_eq!(refreshed(clock, async |table| blocking(table, 1, "a:b")).await, expected);
        assert_eq!(refreshed(clock, async |table| panics_elsewhere(table).await).await, expected);
        assert_eq!(refreshed(clock, async |table| table.row(1).await).await, expected);
    });
}

#[cached(key = (str::to_lowercase(name), rest), ttl = "10s", refresh_ahead = "2s", skip(table))]
async fn without_context(table: &Table, name: &str, rest: &str) -> String {
    table.read()
}

#[test]
fn a_key_that_calls_a_pure_function_is_refreshed() {
    as_acme(async |clock, _| {
        for rest in ["a:b%".to_owned(), "long".repeat(2_000)] {
            let value = refreshed(clock, async |table| without_context(table, "Ada", &rest).await).await;
            assert!(value.ends_with(" 2"), "{value}");
        }
    });
}

fn scoped_id(request: &NotClone) -> String {
    scoped(&request.id.to_string())
}

#[cached(key = scoped_id(&request), ttl = "10s", refresh_ahead = "2s", skip(table))]
async fn unchecked(table: &Table, request: NotClone) -> String {
    table.read()
}

#[test]
fn a_key_that_cannot_be_checked_is_not_refreshed() {
    as_acme(async |clock, _| {
        assert_eq!(
            refreshed(clock, async |table| unchecked(table, NotClone { id: 1 }).await).await,
            "acme 1"
        );
    });
}

#[cached(key = (tenant(), id), skip(desk), adopt = true)]
async fn owns(desk: Desk, id: u64) -> String {
    desk.load(&[id]).await.unwrap();
    tenant().to_owned()
}

#[cached(key = scoped(name), adopt = "clone", skip(desk))]
async fn clones(desk: &Desk, name: &str) -> String {
    desk.load(&[]).await.unwrap();
    tenant().to_owned()
}

/// Starts a load, drops the call, and lets the load continue if it can.
async fn leave(call: impl AsyncFnOnce(Desk) -> String) {
    let desk = Desk::closed();
    let mut call = Box::pin(call(desk.clone()));
    assert!(poll!(call.as_mut()).is_pending());
    drop(call);
    settle().await;
    desk.open(1);
    settle().await;
}

#[test]
fn a_load_continues_without_its_caller_only_where_its_key_is_the_same() {
    as_acme(async |_, context| {
        let expected = (context == Context::Carried).then(|| "acme".to_owned());
        leave(async |desk| owns(desk, 1).await).await;
        leave(async |desk| clones(&desk, "ada").await).await;
        assert_eq!((owns::peek(1), clones::peek("ada")), (expected.clone(), expected));
    });
}

#[test]
fn a_waiter_loads_again_after_a_load_has_lost_its_context() {
    as_acme(async |_, context| {
        let desk = Desk::closed();
        let (mut leader, mut waiter) = (Box::pin(owns(desk.clone(), 1)), Box::pin(owns(desk.clone(), 1)));
        assert!(poll!(leader.as_mut()).is_pending() && poll!(waiter.as_mut()).is_pending());
        drop(leader);
        settle().await;
        desk.open(2);
        assert_eq!(waiter.await, "acme");
        assert_eq!(desk.loads(), if context == Context::Carried { 1 } else { 2 });
    });
}

#[cached(key = (tenant(), id.unwrap()), when = id.is_some())]
async fn guarded(id: Option<u64>) -> u64 {
    id.unwrap_or_default()
}

#[test]
fn the_key_of_an_excluded_call_is_not_evaluated() {
    as_acme(async |_, _| assert_eq!((guarded(None).await, guarded(Some(1)).await), (0, 1)));
}

#[test]
fn the_hook_carries_the_context_into_loads_of_the_manual_api() {
    as_acme(async |clock, context| {
        if context == Context::Lost {
            return;
        }
        let cache = Runtime::current().default_cache().clone();
        let options = || CacheOptions::new().ttl(Duration::from_secs(10));
        let refresh = RefreshOptions::new().refresh_ahead(Duration::from_secs(2));
        let value = refreshed(clock, async |table| {
            let table = table.clone();
            let load = move || async move { Ok::<_, std::io::Error>(table.read()) };
            cache.get_or_load_with_refresh("acme:1", options(), refresh, load).await.unwrap()
        });
        assert_eq!(value.await, "acme 2");
        leave(async |desk| {
            let load = move || async move {
                desk.load(&[]).await.unwrap();
                tenant().to_owned()
            };
            cache.get_or_insert_with("acme:2", options().adopt(), load).await.unwrap()
        })
        .await;
        assert_eq!(cache.get::<String>("acme:2").await.unwrap().as_deref(), Some("acme"));
    });
}

#[cached(key = (tenant(), "adopted"), skip(gate))]
async fn inner_row(gate: Arc<tokio::sync::Semaphore>) -> String {
    drop(gate.acquire().await);
    tenant().to_owned()
}

#[cached(bulk = ids, key = (tenant(), ids), skip(gate))]
async fn inner_rows(gate: &tokio::sync::Semaphore, ids: &[u64]) -> std::collections::HashMap<u64, String> {
    drop(gate.acquire().await);
    ids.iter().map(|&id| (id, tenant().to_owned())).collect()
}

#[cached(skip(gate), adopt = true)]
async fn outer_page(gate: Arc<tokio::sync::Semaphore>) -> usize {
    let (row, rows) = futures_util::join!(inner_row(Arc::clone(&gate)), inner_rows(&gate, &[1]));
    row.len() + rows.len()
}

#[test]
fn loads_inside_an_adopted_one_store_no_row_of_another_tenant() {
    as_acme(async |_, _| {
        let gate = Arc::new(tokio::sync::Semaphore::new(0));
        assert!(poll!(Box::pin(outer_page(Arc::clone(&gate)))).is_pending());
        gate.close();
        settle().await;
        assert_eq!(outer_page::stats().adopted, 1);
        assert_eq!([&inner_rows(&gate, &[1]).await[&1], &inner_row(Arc::clone(&gate)).await], ["acme"; 2]);
    });
}
