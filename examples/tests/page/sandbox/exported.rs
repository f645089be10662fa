//! Written by `sandbox export`. It needs `hydracache`, and `tokio` with `macros` and `test-util`.

#![allow(unused, clippy::all, clippy::pedantic, clippy::unwrap_used, reason = "generated tests")]

use std::time::Duration;

use hydracache::{CacheOptions, HydraCache, RefreshOptions};
use kit::{Row, RuntimeClock, Source, settle, traced};
use tokio::task::JoinSet;

#[tokio::test(start_paused = true)]
async fn scenario_each_action_that_is_exported_as_a_call() {
    let settings = HydraCache::local().clock(RuntimeClock::start()).jitter(0);
    let cache = settings.max_capacity(10000).default_ttl(Duration::from_secs(3600)).build();
    let (source, mut background) = (Source::default(), JoinSet::<()>::new());
    source.state().load_time = Duration::from_millis(10);
    source.write("a", "say \"{hi}\" \\");

    // Two\nlines
    for _ in 0..2 {
        let mut callers = JoinSet::new();
        for _ in 0..3 {
            let (cache, source) = (cache.clone(), source.clone());
            callers.spawn(async move {
                let options = CacheOptions::new().ttl(Duration::from_secs(3600));
                let load = || source.clone().deliver(source.row("a"));
                let read = cache.get_or_load_optional("a", options, load);
                let (answer, from) = traced(&cache, read, drop).await;
                let value = answer.unwrap();
                assert_eq!(value.as_deref(), Some("say \"{hi}\" \\"));
            });
        }
        callers.join_all().await;
    }
    settle().await;

    let answer = Ok::<Row, String>(Some(cache.stats().joins.to_string()));
    let value = answer.unwrap();
    assert_eq!(value.as_deref(), Some("2"));
    settle().await;

    let options = CacheOptions::new().ttl(Duration::from_secs(3600)).tag("t");
    cache.put("b", Some("one".to_owned()), options).await.unwrap();
    settle().await;

    let answer = Ok::<Row, String>(Some(cache.contains_key("b").await.to_string()));
    let value = answer.unwrap();
    assert_eq!(value.as_deref(), Some("true"));
    settle().await;

    cache.invalidate_tag("t").await.unwrap();
    settle().await;

    let answer = cache.get::<Row>("b").await.map(Option::flatten);
    let value = answer.unwrap();
    assert!(value.is_none());
    settle().await;

    cache.flush().await.unwrap();
    source.state().rows.clear();
    source.write("a", "say \"{hi}\" \\");
    settle().await;

    source.state().hangs.send_replace(true);
    settle().await;

    {
        let (cache, source) = (cache.clone(), source.clone());
        background.spawn(async move {
            let options = CacheOptions::new().ttl(Duration::from_secs(3600));
            let load = || source.clone().deliver(source.row("a"));
            let read = cache.get_or_load_optional("a", options, load);
            let (answer, from) = traced(&cache, read, drop).await;
            let value = answer.unwrap();
        });
    }
    settle().await;

    source.write("a", "new");
    settle().await;

    let answer = cache.invalidate_key("a").await.map(|found| Some(found.to_string()));
    let value = answer.unwrap();
    settle().await;

    source.recover();
    settle().await;

    std::mem::take(&mut background).join_all().await;
    settle().await;

    let options = CacheOptions::new();
    let load = || source.clone().deliver(source.row("a"));
    let refresh = RefreshOptions::new().stale_on_loader_error(Duration::from_secs(86400));
    let read = cache.get_or_load_with_refresh("a", options, refresh, load);
    let (answer, from) = traced(&cache, read, drop).await;
    let value = answer.unwrap();
    assert_eq!(value.as_deref(), Some("new"));
    settle().await;

    tokio::time::sleep(Duration::from_secs(7200)).await;
    settle().await;

    source.state().load_time = Duration::from_secs(1);
    settle().await;

    source.state().fails = true;
    settle().await;

    let options = CacheOptions::new();
    let load = || source.clone().deliver(source.row("a"));
    let refresh = RefreshOptions::new().stale_on_loader_error(Duration::from_secs(86400));
    let read = cache.get_or_load_with_refresh("a", options, refresh, load);
    let (answer, from) = traced(&cache, read, drop).await;
    let value = answer.unwrap();
    assert_eq!(value.as_deref(), Some("new"));
    assert_eq!(from, "stale");
    settle().await;

    cache.flush().await.unwrap();
    settle().await;

    let options = CacheOptions::new().ttl(Duration::from_secs(3600));
    let load = || source.clone().deliver(source.row("a"));
    let (answer, from) = match cache.get::<Row>("a").await.unwrap() {
        Some(row) => (Ok(row), "cache"),
        None => (load().await, "loader"),
    };
    if let (Ok(row), "loader") = (&answer, from) {
        cache.put("a", row.clone(), options).await.unwrap();
    }
    assert!(answer.unwrap_err().to_string().contains("the source fails"));
    settle().await;

    background.join_all().await;
    assert!(cache.stats().stale_discards == 1);
    assert!(source.state().calls == 5);
}

/// Needs the program `sandbox`, because of `evict`.
#[test]
fn scenario_eviction_and_the_other_ends_of_an_entry() {
    run_in_sandbox(&[
        "name: Eviction, and the other ends of an entry",
        "setup: { capacity: 8, options: { ttl: 1h } }",
        "steps:",
        "  - &miss { action: load-user, id: 42, expected_source: loader }",
        "  - { action: evict }",
        "  - *miss",
        "  - { action: advance, time: 1h }",
        "  - *miss",
        "  - { action: invalidate-user, id: 42 }",
        "  - *miss",
        "  - { action: reset }",
        "  - *miss",
        "assertions:",
        "  - { metric: evictions, value: 1 }",
    ]);
}

fn run_in_sandbox(lines: &[&str]) {
    use std::io::Write;
    use std::process::{Command, Stdio};

    let mut command = Command::new(option_env!("CARGO_BIN_EXE_sandbox").unwrap_or("sandbox"));
    command.args(["run", "-"]).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut sandbox = command.spawn().expect("the program `sandbox` of HydraCache is in PATH");
    sandbox.stdin.take().unwrap().write_all(lines.join("\n").as_bytes()).unwrap();
    let output = sandbox.wait_with_output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
}

mod kit {
    //! Shared by the sandbox and exported tests: virtual time, a source with faults, traced reads.

    use std::collections::BTreeMap;
    use std::future::poll_fn;
    use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
    use std::task::Waker;
    use std::time::Duration;

    use hydracache::HydraCache;
    use hydracache::clock::{Alarm, Clock};
    use tokio::runtime::Handle;
    use tokio::sync::watch;
    use tokio::time::Instant;

    /// What the source has under a key. `None` if there is no such row.
    pub(crate) type Row = Option<String>;

    pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
        mutex.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The time of a tokio runtime. A paused runtime jumps to its next timer when all tasks wait.
    #[derive(Debug, Clone)]
    pub(crate) struct RuntimeClock {
        runtime: Handle,
        origin: Instant,
    }

    impl RuntimeClock {
        pub(crate) fn start() -> Self {
            Self { runtime: Handle::current(), origin: Instant::now() }
        }
    }

    impl Clock for RuntimeClock {
        fn now(&self) -> Duration {
            // The sweeper asks from a thread of its own.
            let _inside = self.runtime.enter();
            self.origin.elapsed()
        }

        fn wake_at(&self, at: Duration, waker: Waker) -> Alarm {
            let at = self.origin + at;
            let timer = self.runtime.spawn(async move {
                tokio::time::sleep_until(at).await;
                waker.wake();
            });
            Alarm::new(move || timer.abort())
        }
    }

    /// Lets other tasks run without letting time pass. Tokio runs 61 in a turn, so this suffices for 1,000.
    pub(crate) async fn settle() {
        for _ in 0..40 {
            tokio::task::yield_now().await;
        }
    }

    /// What the cache stands in front of. Clones are the same source.
    #[derive(Clone, Default)]
    pub(crate) struct Source(Arc<Mutex<SourceState>>);

    #[derive(Default)]
    pub(crate) struct SourceState {
        pub(crate) rows: BTreeMap<String, String>,
        pub(crate) load_time: Duration,
        pub(crate) fails: bool,
        pub(crate) hangs: watch::Sender<bool>,
        pub(crate) calls: u64,
    }

    impl Source {
        pub(crate) fn state(&self) -> MutexGuard<'_, SourceState> {
            lock(&self.0)
        }

        pub(crate) fn row(&self, key: &str) -> Row {
            self.state().rows.get(key).cloned()
        }

        pub(crate) fn write(&self, key: &str, value: &str) {
            self.state().rows.insert(key.to_owned(), value.to_owned());
        }

        pub(crate) fn recover(&self) {
            let mut state = self.state();
            state.fails = false;
            state.hangs.send_replace(false);
        }

        /// Brings a row that was read to its caller. The row can change meanwhile, as in a real database.
        pub(crate) async fn deliver(self, row: Row) -> Result<Row, String> {
            let (load_time, fails, mut hangs) = {
                let mut state = self.state();
                state.calls += 1;
                (state.load_time, state.fails, state.hangs.subscribe())
            };
            if !load_time.is_zero() {
                tokio::time::sleep(load_time).await;
            }
            hangs.wait_for(|hangs| !hangs).await.expect("`self` keeps the sender");
            if fails { Err("the source fails".to_owned()) } else { Ok(row) }
        }
    }

    /// Runs a read, and infers the source of its answer from the counters.
    ///
    /// All callers must share one thread. If the read has to wait, `waits` learns whether it runs the loader.
    pub(crate) async fn traced<T>(
        cache: &HydraCache,
        read: impl Future<Output = T>,
        waits: impl FnOnce(bool),
    ) -> (T, &'static str) {
        // The first one that applies is the answer.
        const SOURCES: [&str; 4] = ["stale", "cache", "loader", "joined"];
        let counters = || {
            let stats = cache.stats();
            let stale = stats.stale_served + stats.stale_on_error_served;
            [stale, stats.hits, stats.loads + stats.bypassed, stats.joins]
        };
        let (mut read, mut waits, mut first) = (Box::pin(read), Some(waits), SOURCES.len());
        let answer = poll_fn(|context| {
            let (before, polled, after) = (counters(), read.as_mut().poll(context), counters());
            first = (0..first).find(|at| after[*at] > before[*at]).unwrap_or(first);
            if let Some(waits) = waits.take().filter(|_| polled.is_pending()) {
                waits(SOURCES.get(first) == Some(&"loader"));
            }
            polled
        })
        .await;
        (answer, SOURCES.get(first).unwrap_or(&"tier"))
    }
}
