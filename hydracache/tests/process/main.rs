//! What happens to a whole process: variables, a fork, a suspend. Each test runs in a process of its own.
#![cfg(target_os = "linux")]
#![allow(clippy::unwrap_used, reason = "a test may unwrap")]

mod caches_in_fields;
mod logger;
mod memoized;

use std::io::{Read as _, Write as _};
use std::process::{self, Command};
use std::sync::Arc;
use std::time::{Duration, Instant};
use std::{env, fs, panic, thread};

use axum::body::Body;
use axum::http::Request;
use hydracache::actuator::HydraCacheActuator;
use hydracache::bus::InMemoryInvalidationBus;
use hydracache::prelude::*;
use hydracache::testing::{FaultyBus, ManualClock};
use test_tools::log;
use test_tools::wait::until_blocking;
use tower::ServiceExt as _;

const CHILD: &str = "IS_OWN_PROCESS";

/// Starts the test with this name again, with more variables, and runs `test` there.
fn in_own_process(name: &str, variables: &[(&str, &str)], test: impl FnOnce()) {
    if env::var_os(CHILD).is_some() {
        return test();
    }
    let mut command = test_tools::child::this_program();
    let output = command
        .args(["--exact", name, "--nocapture"])
        .env(CHILD, "1")
        .envs(variables.iter().copied())
        .output()
        .unwrap();
    assert!(
        String::from_utf8_lossy(&output.stdout).contains("1 passed"),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
}

fn block_on<T>(future: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(future)
}

fn stores(cache: &HydraCache) -> bool {
    cache.put("key", 1, CacheOptions::new()).fire();
    cache.peek::<i32>("key").unwrap().is_some()
}

#[test]
fn the_variable_switches_every_cache_off() {
    in_own_process("the_variable_switches_every_cache_off", &[("HYDRACACHE_ENABLED", "False")], || {
        assert!(!stores(&HydraCache::local().build()));
        Runtime::builder().install().unwrap();
        assert!(!stores(&HydraCache::local().build()));
        assert!(stores(&HydraCache::local().standalone().build()));
    });
}

#[test]
fn earlier_caches_belong_to_the_runtime() {
    in_own_process("earlier_caches_belong_to_the_runtime", &[], || {
        let caches = [
            HydraCache::local(),
            HydraCache::local().name("rows"),
            HydraCache::local().name("own").standalone(),
        ];
        let caches = caches.map(hydracache::LocalBuilder::build);
        Runtime::builder().config(serde_json::from_str(r#"{"enabled": false}"#).unwrap()).install().unwrap();
        assert_eq!(caches.each_ref().map(stores), [false, false, true]);
        let routes = HydraCacheActuator::discover().routes();
        let status = |name| {
            let request = Request::get(format!("/caches/{name}/stats")).body(Body::empty()).unwrap();
            block_on(routes.clone().oneshot(request)).unwrap().status().as_u16()
        };
        assert_eq!(["default", "default-2", "rows", "own"].map(status), [200, 200, 200, 404]);
    });
}

#[cached(load_timeout = "10ms")]
async fn hangs() -> Result<u32, LoadError> {
    std::future::pending().await
}

#[cached(memory_only, ttl = "50ms", skip(value))]
fn keep(id: u32, value: Arc<dyn Send + Sync>) -> Arc<dyn Send + Sync> {
    value
}

fn a_load_times_out() {
    let began = Instant::now();
    block_on(async { tokio::time::timeout(Duration::from_secs(30), hangs()).await }).unwrap().unwrap_err();
    assert!(began.elapsed() < Duration::from_secs(30));
}

fn expired_values_are_dropped() {
    let value = Arc::new(());
    (0..1000).for_each(|id| drop(keep(id, value.clone())));
    until_blocking("the value is dropped", || Arc::strong_count(&value) == 1);
}

#[test]
fn timers_and_sweeps_continue_after_a_fork() {
    in_own_process("timers_and_sweeps_continue_after_a_fork", &[], || {
        let connected = HydraCache::local().invalidation_bus(InMemoryInvalidationBus::default()).build();
        a_load_times_out();
        if let fork::Fork::Parent(child) = fork::fork().unwrap() {
            return assert_eq!(fork::waitpid(child).unwrap(), 0);
        }
        let in_child = panic::catch_unwind(panic::AssertUnwindSafe(|| {
            a_load_times_out();
            expired_values_are_dropped();
            assert!(!stores(&connected), "it would miss invalidations");
        }));
        process::exit(in_child.is_err().into());
    });
}

#[test]
fn the_children_of_a_fork_get_different_markers() {
    in_own_process("the_children_of_a_fork_get_different_markers", &[], || {
        hydracache::tier::Marker::random();
        let markers = [(); 2].map(|()| {
            let (mut from_child, mut to_parent) = std::io::pipe().unwrap();
            let fork::Fork::Parent(child) = fork::fork().unwrap() else {
                to_parent.write_all(hydracache::tier::Marker::random().as_bytes()).unwrap();
                process::exit(0);
            };
            let mut marker = [0; 16];
            from_child.read_exact(&mut marker).unwrap();
            assert_eq!(fork::waitpid(child).unwrap(), 0);
            marker
        });
        assert_ne!(markers[0], markers[1]);
    });
}

/// The lifetime of an entry with jitter in a new process, in minutes. All such processes count alike.
fn minutes_in_a_child(builder: hydracache::LocalBuilder) -> u64 {
    let (mut from_child, mut to_parent) = std::io::pipe().unwrap();
    let fork::Fork::Parent(child) = fork::fork().unwrap() else {
        let cache = builder.name("jittered").jitter(50).default_ttl(Duration::from_secs(1 << 32)).build();
        stores(&cache);
        let request = Request::get("/caches/jittered/explain?key=key").body(Body::empty()).unwrap();
        let answer = block_on(HydraCacheActuator::discover().show_keys().routes().oneshot(request)).unwrap();
        let text = block_on(axum::body::to_bytes(answer.into_body(), usize::MAX)).unwrap();
        let explained: serde_json::Value = serde_json::from_slice(&text).unwrap();
        let time = |field: &str| explained["entry"][field].as_u64().unwrap();
        to_parent.write_all(&((time("fresh_until") - time("stored_at")) / 60_000).to_le_bytes()).unwrap();
        process::exit(0);
    };
    drop(to_parent);
    let mut minutes = [0; 8];
    from_child.read_exact(&mut minutes).unwrap();
    assert_eq!(fork::waitpid(child).unwrap(), 0);
    u64::from_le_bytes(minutes)
}

#[test]
fn jitter_differs_between_processes_unless_a_test_has_its_own_clock() {
    in_own_process("jitter_differs_between_processes_unless_a_test_has_its_own_clock", &[], || {
        let real = [(); 3].map(|()| minutes_in_a_child(HydraCache::local()));
        assert_ne!(real, [real[0]; 3]);
        let manual = [(); 3].map(|()| minutes_in_a_child(HydraCache::local().clock(ManualClock::new())));
        assert_eq!(manual, [manual[0]; 3]);
    });
}

/// Keeps its worker until a caller waits for it, and for longer than a runtime may seem to stall.
#[cached]
fn busy() -> u32 {
    until_blocking("the call joins", || busy::stats().joins == 1);
    let joined = Instant::now();
    until_blocking("it has waited", || joined.elapsed() > Duration::from_millis(200));
    1
}

#[test]
fn a_wait_in_a_local_set_does_not_panic() {
    in_own_process("a_wait_in_a_local_set_does_not_panic", &[], || {
        // As `panic = "abort"` does.
        panic::set_hook(Box::new(|_| process::abort()));
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).build().unwrap();
        runtime.spawn(async { busy() });
        until_blocking("the load begins", || busy::stats().loads == 1);
        let local = tokio::task::LocalSet::new();
        assert_eq!(local.block_on(&runtime, local.spawn_local(async { busy() })).unwrap(), 1);
    });
}

#[test]
fn a_panic_in_drop_does_not_stop_a_sweep() {
    struct Panics;
    impl Drop for Panics {
        fn drop(&mut self) {
            assert_ne!(thread::current().name(), Some("hydracache-sweeper"));
        }
    }
    in_own_process("a_panic_in_drop_does_not_stop_a_sweep", &[], || {
        (1000..1010).for_each(|id| drop(keep(id, Arc::new(Panics))));
        expired_values_are_dropped();
    });
}

#[cached(ttl = "30m", skip(source))]
fn token(source: u32) -> u32 {
    source
}

#[test]
fn values_expire_during_a_suspend() {
    let [library, marker] =
        ["so", "marker"].map(|end| format!("{}/suspend.{end}", env!("CARGO_TARGET_TMPDIR")));
    if env::var_os(CHILD).is_none() {
        let _ = fs::remove_file(&marker);
        let compiled =
            Command::new("cc").args(["-shared", "-fPIC", "tests/process/suspend.c", "-o", &library]).status();
        assert!(compiled.unwrap().success());
    }
    in_own_process(
        "values_expire_during_a_suspend",
        &[("LD_PRELOAD", &library), ("SUSPENDED", &marker)],
        || {
            assert!((1..100).all(|source| token(source) == 1));
            fs::write(&marker, "").unwrap();
            until_blocking("the value expires", || token(2) == 2);
            assert_eq!(token(3), 2);
        },
    );
}

#[test]
fn an_outage_is_logged_once_and_shown_until_it_ends() {
    #[cached]
    fn stock() {}

    #[invalidates(stock())]
    fn sell() {}

    in_own_process("an_outage_is_logged_once_and_shown_until_it_ends", &[], || {
        // The next attempt waits until this clock moves.
        let (bus, clock) = (Arc::new(FaultyBus::new(InMemoryInvalidationBus::default())), ManualClock::new());
        let cache = HydraCache::local().shared_invalidation_bus(bus.clone()).clock(clock.clone());
        Runtime::builder().cache(cache).install().unwrap();
        let routes = HydraCacheActuator::discover().routes();
        let get = |path| {
            let answer =
                block_on(routes.clone().oneshot(Request::get(path).body(Body::empty()).unwrap())).unwrap();
            String::from_utf8(block_on(axum::body::to_bytes(answer.into_body(), usize::MAX)).unwrap().into())
                .unwrap()
        };
        log::record();
        bus.fail_next(3);
        (0..100).for_each(|_| sell());
        assert!(get("/health").contains("degraded"));
        assert!(get("/metrics").contains("hydracache_unconfirmed_writes_total{cache=\"default\"} 100\n"));
        until_blocking("the outage ends", || {
            clock.advance(Duration::from_millis(100));
            !get("/health").contains("degraded")
        });
        assert_eq!(log::count(&["WARN "]), 1);
    });
}
