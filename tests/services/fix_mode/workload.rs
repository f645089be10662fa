//! Seeded requests, whose answers are compared with the database.
//!
//! The tasks `fix-mode` and `edits` add this module to a service's tests, with its requests as `service`.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::{env, fs, mem, thread};

use hydracache::Runtime;
use tokio::runtime::Handle;

use super::random::Random;
use super::service::{READS, Service, UNCACHED_WRITES, WRITES};

/// The writes of a small database, with every read before the commit and after the write.
#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn no_value_is_stale() {
    let mut changing = BTreeSet::new();
    for seed in 0..8 {
        let runtime = Runtime::isolated();
        changing.extend(runtime.scope(race(seed)).await);
        assert_eq!(runtime.problems(), [""; 0]);
    }
    assert_eq!(changing, cached_writes(), "these writes must change a value");
}

/// A shorter race, for an edited service. It allows problems, because `fix` leaves tags that nothing carries.
#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn starts_and_stays_fresh() {
    Runtime::builder().install().expect("the service must start");
    let mut changing = BTreeSet::new();
    for seed in 0..16 {
        changing.extend(Runtime::isolated().scope(race(seed)).await);
        if changing.is_superset(&cached_writes()) {
            break;
        }
    }
    assert_eq!(changing, cached_writes(), "these writes must change a value");
}

fn cached_writes() -> BTreeSet<&'static str> {
    WRITES.iter().map(|(write, _)| *write).filter(|write| !UNCACHED_WRITES.contains(write)).collect()
}

/// Returns the writes that have changed a value.
async fn race(seed: u64) -> BTreeSet<&'static str> {
    const ROWS: i64 = 4;
    // Two more ids, for the rows that are inserted later.
    const IDS: i64 = ROWS + 2;

    let (writer, reader) = open(&format!("race_{seed}"), ROWS).await;
    let reader = Arc::new(reader);
    let before_commit = Arc::new(Mutex::new(Vec::new()));
    let hook = {
        let reader = reader.clone();
        let before_commit = before_commit.clone();
        let runtime = Runtime::current();
        let tokio = Handle::current();
        // On another thread, the reads are those of another request.
        move || {
            let read = || tokio.block_on(runtime.scope(read_all(&reader, IDS)));
            *before_commit.lock().unwrap() = thread::scope(|scope| scope.spawn(read).join().unwrap());
        }
    };
    writer.call_before_commit(hook).await;

    let mut random = Random::new(seed);
    let mut changing = BTreeSet::new();
    let mut old = read_all(&reader, IDS).await;
    for step in 0..25 {
        let (write, _) = random.pick(WRITES);
        let ids = [any_id(&mut random, IDS), any_id(&mut random, IDS)];
        writer.write(write, ids, step).await;

        let new = Runtime::isolated().scope(read_all(&reader, IDS)).await;
        for (cached, source) in read_all(&reader, IDS).await.iter().zip(&new) {
            assert_eq!(cached, source, "the cached value is stale after {write}{ids:?}, with seed {seed}");
        }
        let before_commit = mem::take(&mut *before_commit.lock().unwrap());
        if new != old {
            assert_eq!(before_commit, old, "the reads must run before the commit of {write}");
            changing.insert(write);
        }
        old = new;
    }
    changing
}

/// One in twenty requests is a write, and low ids are the popular ones.
#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn count_loads() {
    const ROWS: i64 = 50;

    let runtime = Runtime::isolated();
    let (writer, reader) = runtime.scope(open("loads", ROWS)).await;
    let writes: Vec<_> = WRITES.iter().flat_map(|&(write, weight)| vec![write; weight]).collect();
    let mut random = Random::new(0);
    let mut source = Runtime::isolated();
    for step in 0..4_000 {
        let id = popular_id(&mut random, ROWS);
        if random.chance(50) {
            let ids = [id, popular_id(&mut random, ROWS)];
            runtime.scope(writer.write(random.pick(&writes), ids, step)).await;
            source = Runtime::isolated();
        } else {
            let read = random.pick(READS);
            let cached = runtime.scope(reader.read(read, id)).await;
            let source = source.scope(reader.read(read, id)).await;
            assert_eq!(cached, source, "the cached value is stale in {read}({id}), at step {step}");
        }
    }
    assert_eq!(runtime.problems(), [""; 0]);
    println!("\nloads: {}", runtime.default_cache().stats().loads);
}

/// Two connections to a new database. In WAL mode, one sees the old rows until the other has committed.
async fn open(name: &str, rows: i64) -> (Service, Service) {
    let file = Path::new(&env::var("DATABASES").unwrap()).join(name).display().to_string();
    let writer = Service::connect(&file).await;
    let numbers = format!(
        "pragma journal_mode = wal;
         pragma synchronous = off;
         create temp table numbers as
         with recursive up(n) as (select 1 union all select n + 1 from up where n < {rows})
         select n, n % {rows} + 1 as next from up;"
    );
    writer.create(&numbers).await;
    (writer, Service::connect(&file).await)
}

/// The rows follow the first migration, so that they also fit if an edit adds a migration.
pub fn migrations_with_rows(directory: &str, rows: &str) -> String {
    let mut files = Vec::new();
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        files.push(if path.is_dir() { path.join("up.sql") } else { path });
    }
    files.retain(|file| !file.to_string_lossy().ends_with(".down.sql"));
    files.sort();
    let mut scripts: Vec<_> = files.iter().map(|file| fs::read_to_string(file).unwrap()).collect();
    scripts.insert(1, rows.to_owned());
    scripts.concat()
}

async fn read_all(service: &Service, ids: i64) -> Vec<String> {
    let mut answers = Vec::new();
    for read in READS {
        for id in 1..=ids {
            answers.push(format!("{read}({id}) = {}", service.read(read, id).await));
        }
    }
    answers
}

fn any_id(random: &mut Random, ids: i64) -> i64 {
    random.range(0, ids.cast_unsigned()).cast_signed() + 1
}

fn popular_id(random: &mut Random, ids: i64) -> i64 {
    let limit = any_id(random, ids);
    any_id(random, limit)
}
