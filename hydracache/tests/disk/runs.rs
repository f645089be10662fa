//! Processes that share a folder, one after the other or at the same time.

use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::time::{Duration, Instant};
use std::{fs, io, thread};

use bytes::Bytes;
use hydracache::tier::{NearCopies, Tier, TierRead};
use hydracache::{CacheOptions, CacheResult, DiskTier, cached};
use serde::{Deserialize, Serialize};
use tempfile::tempdir;

use crate::support::{HUNG, VERSION, cache, file, process, role, row, run, runtime, version};

#[cached(name = "page")]
fn page(id: u64) -> String {
    format!("version {}", version(id))
}

fn get(key: &str) -> Option<u8> {
    let tokio = tokio::runtime::Builder::new_current_thread().build().unwrap();
    tokio.block_on(cache().get(key)).unwrap()
}

/// Starts a process, and returns when it has printed `ready`.
fn ready(role: &str, folder: &Path) -> Child {
    let mut child = process(role, folder).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stdout.as_mut().unwrap()).lines();
    assert!(lines.any(|line| line.unwrap().ends_with("ready")));
    child
}

fn wait_for_parent() {
    println!("ready");
    io::stdin().read_line(&mut String::new()).unwrap();
}

#[test]
fn values_and_invalidations_survive_a_kill_right_after_their_calls() {
    if let Some((_, folder)) = role() {
        return run(folder, || {
            (0..4).for_each(|id| drop(page(id)));
            row::invalidate(1).fire();
            cache().invalidate_tag("row:2").fire();
            cache().put("put", 7_u8, CacheOptions::new()).fire();
            // Unlike `exit`, it runs no hook.
            std::process::abort();
        });
    }
    let parent = tempdir().unwrap();
    let folder = parent.path().join("mes données/キャッシュ 1");
    assert!(!process("aborts", &folder).current_dir(&parent).output().unwrap().status.success());
    VERSION.set(2);
    assert_eq!(run(&folder, || [0, 1, 2, 3].map(page)), [1, 2, 2, 1].map(|at| format!("version {at}")));
    assert_eq!(run(&folder, || get("put")), Some(7));
    assert_eq!(file(&folder, "").metadata().unwrap().permissions().mode() & 0o777, 0o700);
}

#[test]
fn a_value_without_a_ttl_is_kept_for_years() {
    let folder = tempdir().unwrap();
    run(&folder, || version(0));
    let value = crate::support::walk(&file(&folder, "values")).remove(0);
    let time = |at: usize| u64::from_le_bytes(fs::read(&value).unwrap()[at..at + 8].try_into().unwrap());
    assert!(Duration::from_micros(time(20) - time(12)) > Duration::from_hours(9 * 365 * 24));
}

#[cached(name = "slow")]
fn slow(id: u64) -> u32 {
    assert!(id < 2);
    if role().is_some() {
        wait_for_parent();
    }
    std::process::id()
}

#[test]
fn one_process_loads_a_key_and_another_takes_over_if_it_dies() {
    if let Some((id, folder)) = role() {
        return run(folder, || _ = slow(id.parse().unwrap()));
    }
    let folder = tempdir().unwrap();
    for (id, dies) in [(0, false), (1, true)] {
        let (mut loader, here) = (ready(&id.to_string(), folder.path()), runtime(DiskTier::open(&folder)));
        let loaded_by = thread::scope(|scope| {
            let waiter = scope.spawn(|| here.sync_scope(|| slow(id)));
            while here.default_cache().tier_status().unwrap().waits == 0 && !waiter.is_finished() {
                thread::yield_now();
            }
            if dies { loader.kill() } else { writeln!(loader.stdin.as_mut().unwrap()) }.unwrap();
            waiter.join().unwrap()
        });
        assert_eq!(loaded_by, if dies { std::process::id() } else { loader.id() });
        loader.wait().unwrap();
    }
}

#[test]
fn a_copy_in_memory_ends_by_a_report_and_not_only_with_its_lease() {
    let folder = tempdir().unwrap();
    let reader = hydracache::HydraCache::local().tier(DiskTier::open(&folder)).near_lease(10 * HUNG);
    hydracache::Runtime::builder().cache(reader).build().unwrap().sync_scope(|| {
        assert_eq!(page(0), "version 1");
        VERSION.set(2);
        run(&folder, || cache().invalidate_tag("rows").fire());
        let began = Instant::now();
        while page(0) != "version 2" {
            assert!(began.elapsed() < HUNG);
        }
    });
}

/// Keeps a copy of the markers at each sync: what a power cut would leave.
#[derive(Debug)]
struct Synced(DiskTier, PathBuf);

#[async_trait::async_trait]
impl Tier for Synced {
    fn start(&self, near: NearCopies) -> CacheResult<()> {
        self.0.start(near)
    }

    fn is_local(&self) -> bool {
        true
    }

    async fn read(&self, value: Option<&str>, markers: &[String]) -> CacheResult<TierRead> {
        self.0.read(value, markers).await
    }

    async fn create(&self, markers: &[String], ttl: Duration) -> CacheResult<TierRead> {
        self.0.create(markers, ttl).await
    }

    async fn change(&self, markers: &[String], ttl: Duration) -> CacheResult<()> {
        self.0.change(markers, ttl).await
    }

    async fn sync(&self) -> CacheResult<()> {
        let copy = self.1.join("copy");
        fs::copy(file(&self.1, "markers"), &copy)
            .and_then(|_| fs::rename(copy, self.1.join("synced")))
            .unwrap();
        self.0.sync().await
    }

    async fn replace(&self, name: &str, old: &[u8], new: Option<(Bytes, Duration)>) -> CacheResult<bool> {
        self.0.replace(name, old, new).await
    }
}

#[test]
fn an_awaited_invalidation_survives_the_loss_of_all_that_was_not_synced() {
    let folder = tempdir().unwrap();
    runtime(Synced(DiskTier::open(&folder).max_bytes(64 << 20), folder.path().into())).sync_scope(|| {
        assert_eq!([0, 1, 2].map(version), [1; 3]);
        // The awaited one finds a sync that is running, or has ended.
        (0..20).for_each(|_| row::invalidate(0).fire());
        row::invalidate(1).wait_blocking().unwrap();
        assert_eq!(version(3), 1);
    });
    fs::rename(folder.path().join("synced"), file(&folder, "markers")).unwrap();
    VERSION.set(2);
    assert_eq!(run(&folder, || [0, 1, 2, 3].map(version)), [2, 2, 1, 2]);
}

#[derive(Clone, Deserialize)]
struct Unwritable;

impl Serialize for Unwritable {
    fn serialize<S: serde::Serializer>(&self, _: S) -> Result<S::Ok, S::Error> {
        panic!("only the cache calls this")
    }
}

#[cached(name = "unwritable")]
fn unwritable() -> Unwritable {
    Unwritable
}

#[test]
fn a_panic_while_a_value_is_encoded_does_not_reach_the_caller() {
    run(tempdir().unwrap().path(), || {
        let (Unwritable, Unwritable) = (unwritable(), unwritable());
        assert_eq!(unwritable::stats().loads, 1);
    });
}

#[cached(name = "complete")]
async fn complete(prompt: &str) -> (usize, u64) {
    (prompt.len(), VERSION.get())
}

#[tokio::test]
async fn async_functions_and_long_keys_are_stored() {
    let (folder, prompt) = (tempdir().unwrap(), "Why is the sky blue? ".repeat(2000));
    for version in [1, 2] {
        VERSION.set(version);
        assert_eq!(runtime(DiskTier::open(&folder)).scope(complete(&prompt)).await, (prompt.len(), 1));
    }
}

#[test]
fn a_value_of_another_type_is_not_read() {
    let folder = tempdir().unwrap();
    run(&folder, || cache().put("put", "text".to_owned(), CacheOptions::new()).wait_blocking().unwrap());
    assert_eq!(run(&folder, || get("put")), None);
}

#[cached(name = "many", bulk = ids)]
fn many(ids: &[u64]) -> std::collections::HashMap<u64, u64> {
    ids.iter().map(|id| (*id, VERSION.get())).collect()
}

#[test]
fn no_value_is_lost_while_many_calls_compete_for_the_folder() {
    let folder = tempdir().unwrap();
    let loads = [(); 2].map(|()| {
        let runtime = runtime(DiskTier::open(&folder));
        thread::scope(|scope| {
            let runtime = &runtime;
            for first in (0..16).map(|number| number * 50) {
                scope
                    .spawn(move || runtime.sync_scope(|| (first..first + 50).for_each(|id| _ = version(id))));
            }
            runtime.sync_scope(|| many(&(0..1_000).collect::<Vec<_>>()));
        });
        runtime.default_cache().stats().loads
    });
    assert_eq!(loads, [1_800, 0]);
}
