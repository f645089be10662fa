//! A standby of PostgreSQL that is half a second behind, read with a `lag` of one second.
//!
//! A round is a write of one row, a read just after its invalidation, and a read after the lag. The rounds
//! run in waves. With Redis, each wave is written by a process that is killed when its invalidation has
//! returned.
#![cfg(all(unix, feature = "postgres"))]

use std::io::{BufRead as _, BufReader, Write as _};
use std::ops::{Range, RangeInclusive};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicI32, Ordering};
use std::time::{Duration, Instant};

use hydracache::tier::Marker;
use hydracache::{HydraCache, Runtime, cached, choose_source};
use hydracache_cluster::{RedisBus, RedisTier};
use sqlx::PgPool;
use test_fixtures::nodes::three;
use test_fixtures::own_server::OwnServer;
use test_tools::servers;
use test_tools::wait::until;
use tokio::task::{JoinSet, block_in_place};

const LAG: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_mins(1);

/// The number of rows that are written. Each is written in several waves.
const ROWS: i32 = 1_000;

/// The rows of a wave. A busy machine gets small ones, or the standby would have the write before the reads.
const WAVE: RangeInclusive<i32> = 4..=256;

/// What the writing process is to do. It marks that process.
const JOB: &str = "HYDRACACHE_REPLICA_JOB";

struct Db {
    primary: PgPool,
    replica: PgPool,
    /// The number of the latest wave.
    wave: AtomicI32,
}

fn db() -> Arc<Db> {
    Runtime::current().provided().unwrap()
}

/// The version of a row, and whether the standby has answered.
async fn select(pool: &PgPool, id: i32) -> (i32, bool) {
    let query = "select coalesce((select version from rows where id = $1), 0), pg_is_in_recovery()";
    sqlx::query_as(query).bind(id).fetch_one(pool).await.unwrap()
}

#[cached(name = "replicas.lagging", tags = ["replicated:{id}"], lag = "1s", loader)]
async fn lagging(id: i32) -> i32 {
    select(&db().replica, id).await.0
}

#[cached(name = "replicas.page", loader)]
async fn page(id: i32) -> i32 {
    lagging(id).await
}

#[cached(name = "replicas.chosen", tags = ["replicated:{id}"], lag = "1s", loader)]
async fn chosen(id: i32) -> (i32, bool) {
    let db = db();
    select(choose_source(&db.primary, &db.replica), id).await
}

/// Its tag is invalidated last, so it shows that a wave has reached the process.
#[cached(name = "replicas.wave", tags = ["wave"])]
fn wave_here() -> i32 {
    db().wave.load(Ordering::SeqCst)
}

fn on_redis(sharing: &str, redis: &str, name: &str) -> HydraCache {
    match sharing {
        "tier" => {
            HydraCache::local().tier(RedisTier::connect(redis).prefix(name)).tier_timeout(TIMEOUT).build()
        }
        _ => HydraCache::local().invalidation_bus(RedisBus::connect(redis).unwrap().stream(name)).build(),
    }
}

async fn write(primary: &PgPool, cache: &HydraCache, wave: i32, ids: Range<i32>) {
    let update = sqlx::query("update rows set version = $1 where id >= $2 and id < $3");
    update.bind(wave).bind(ids.start).bind(ids.end).execute(primary).await.unwrap();
    cache.invalidate_tags(ids.map(|id| format!("replicated:{id}"))).await.unwrap();
    cache.invalidate_tag("wave").await.unwrap();
}

/// Dropping it kills the process.
struct WritingProcess(Child);

impl WritingProcess {
    fn start(job: &str) -> Self {
        let mut program = Command::new(std::env::current_exe().unwrap());
        program.args(["--exact", "replicas::over_a_bus", "--nocapture"]).env(JOB, job);
        let mut process = Self(program.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap());
        process.wait_for("connected");
        process
    }

    fn write(mut self) {
        writeln!(self.0.stdin.as_mut().unwrap()).unwrap();
        self.wait_for("written");
    }

    fn wait_for(&mut self, word: &str) {
        let mut lines = BufReader::new(self.0.stdout.as_mut().unwrap()).lines();
        assert!(block_in_place(|| lines.any(|line| line.unwrap().ends_with(word))), "{word}");
    }

    async fn run(job: &str) {
        let [sharing, redis, name, primary, wave, start, end] = job.split(' ').collect::<Vec<_>>()[..] else {
            panic!("{job}")
        };
        let (cache, primary) = (on_redis(sharing, redis, name), PgPool::connect(primary).await.unwrap());
        let say = |word| (println!("{word}"), block_in_place(|| std::io::stdin().lines().next()));
        say("connected");
        let [wave, start, end] = [wave, start, end].map(|number| number.parse().unwrap());
        write(&primary, &cache, wave, start..end).await;
        say("written");
    }
}

impl Drop for WritingProcess {
    fn drop(&mut self) {
        let _ = (self.0.kill(), self.0.wait());
    }
}

enum Writer {
    Here(HydraCache),
    /// The first part of its job.
    Process(String),
}

/// How many of the calls return `true`. Each runs on one of the readers.
async fn count<F: Future<Output = bool> + Send + 'static>(
    readers: &[Runtime],
    ids: impl Iterator<Item = i32>,
    call: impl Fn(i32) -> F,
) -> usize {
    let calls: JoinSet<bool> =
        ids.zip(readers.iter().cycle()).map(|(id, reader)| reader.scope(call(id))).collect();
    calls.join_all().await.into_iter().filter(|is_so| *is_so).count()
}

#[derive(Debug, Default)]
struct Counts {
    /// Those of waves in which the standby was seen behind, and also to keep the lag.
    rounds: usize,
    old_within_lag: usize,
    old_after_lag: usize,
    old_of_chosen: usize,
    unchanged: usize,
    unchanged_from_replica: usize,
}

struct Race {
    db: Arc<Db>,
    /// Other connections to the standby, which do not queue behind the readers.
    observer: PgPool,
    primary_url: String,
    readers: Vec<Runtime>,
    writer: Writer,
    counts: Counts,
}

impl Race {
    /// In its first lag, a cache asks only the primary.
    async fn settle(&self) {
        let unused = AtomicI32::new(-1);
        let is_settled = async || {
            let ids = (0..30).map(|_| unused.fetch_sub(1, Ordering::Relaxed));
            count(&self.readers, ids, |id| async move { chosen(id).await.1 }).await == 30
        };
        until("the first lag is over", is_settled).await;
    }

    /// Returns when all readers have the invalidations, with the time before the write.
    async fn write(&self, wave: i32, ids: Range<i32>) -> Instant {
        for reader in &self.readers {
            reader.sync_scope(wave_here);
        }
        self.db.wave.store(wave, Ordering::SeqCst);
        let began = match &self.writer {
            Writer::Here(cache) => (Instant::now(), write(&self.db.primary, cache, wave, ids).await).0,
            Writer::Process(job) => {
                let job = format!("{job} {} {wave} {} {}", self.primary_url, ids.start, ids.end);
                let process = WritingProcess::start(&job);
                (Instant::now(), process.write()).0
            }
        };
        for reader in &self.readers {
            until("the invalidation arrives", async || reader.sync_scope(wave_here) == wave).await;
        }
        began
    }

    /// Returns whether the wave counts.
    async fn run_wave(&mut self, wave: i32, ids: Range<i32>) -> bool {
        let began = self.write(wave, ids.clone()).await;
        let (arrived, readers, unchanged) =
            (tokio::time::Instant::now(), &self.readers, ids.clone().step_by(4));
        let (replicated, old_within_lag, old_of_chosen, from_replica) = tokio::join!(
            async {
                until("the standby has the write", async || {
                    select(&self.observer, ids.start).await.0 == wave
                })
                .await;
                began.elapsed()
            },
            count(readers, ids.clone(), |id| async move { page(id).await != wave }),
            count(readers, ids.clone(), |id| async move { chosen(id).await.0 != wave }),
            count(readers, unchanged.clone(), |id| async move { chosen((wave + 1) * ROWS + id).await.1 }),
        );
        tokio::time::sleep_until(arrived + LAG).await;
        let is_old = |id| async move { page(id).await != wave || chosen(id).await.0 != wave };
        let old_after_lag = count(readers, ids.clone().rev(), is_old).await;
        let (counts, has_kept_lag) = (&mut self.counts, replicated < LAG);
        counts.old_within_lag += old_within_lag;
        counts.unchanged += unchanged.len();
        counts.unchanged_from_replica += from_replica;
        if has_kept_lag {
            counts.old_after_lag += old_after_lag;
            counts.old_of_chosen += old_of_chosen;
            counts.rounds += if old_within_lag > 0 { ids.len() } else { 0 };
        }
        has_kept_lag && old_within_lag > 0
    }
}

async fn race(caches: &[HydraCache], writer: Writer) {
    let Some(primary) = OwnServer::postgres().await else { return };
    let table = format!(
        "create table rows (id int primary key, version int); insert into rows select id, 0 from generate_series(0, {ROWS}) id"
    );
    sqlx::raw_sql(sqlx::AssertSqlSafe(table)).execute(&primary.pool().await).await.unwrap();
    let Some(standby) = primary.standby("500ms").await else { return };
    let db = Arc::new(Db {
        primary: primary.pool().await,
        replica: standby.pool().await,
        wave: AtomicI32::new(0),
    });
    let reader =
        |cache: &HydraCache| Runtime::builder().cache(cache.clone()).provide(db.clone()).build().unwrap();
    let readers: Vec<_> = caches.iter().map(reader).collect();
    readers.iter().for_each(Runtime::serve_peers);
    let (observer, primary_url) = (standby.pool().await, primary.url.clone());
    let mut race = Race { db, observer, primary_url, readers, writer, counts: Counts::default() };
    race.settle().await;
    let wanted = std::env::var("HYDRACACHE_REPLICA_ROUNDS").map_or(100, |rounds| rounds.parse().unwrap());
    let (mut wave, mut ids, mut size, mut in_vain) = (0, 0..0, 16, 0);
    while race.counts.rounds < wanted {
        let start = if ids.end + size <= ROWS { ids.end } else { 0 };
        (wave, ids) = (wave + 1, start..start + size);
        (size, in_vain) =
            if race.run_wave(wave, ids.clone()).await { (size * 2, 0) } else { (size / 2, in_vain + 1) };
        size = size.clamp(*WAVE.start(), *WAVE.end());
        assert!(in_vain < 100, "the standby does not lag, or lags too much: {:?}", race.counts);
    }
    let counts = race.counts;
    println!(
        "{} reads, {} stale: {counts:?}",
        3 * counts.rounds,
        counts.old_after_lag + counts.old_of_chosen
    );
    assert_eq!((counts.old_after_lag, counts.old_of_chosen), (0, 0));
    assert!(counts.unchanged_from_replica * 10 >= counts.unchanged * 9);
}

async fn race_on_redis(sharing: &str) {
    let Some(redis) = servers::redis() else { return };
    let name = format!("replicas{:x}", u128::from_le_bytes(*Marker::random().as_bytes()));
    let caches = [(); 2].map(|()| on_redis(sharing, &redis, &name));
    race(&caches, Writer::Process(format!("{sharing} {redis} {name}"))).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn in_one_process() {
    let cache = HydraCache::local().build();
    race(std::slice::from_ref(&cache), Writer::Here(cache.clone())).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn over_a_bus() {
    match std::env::var(JOB) {
        Ok(job) => WritingProcess::run(&job).await,
        Err(_) => race_on_redis("bus").await,
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn with_a_second_tier() {
    race_on_redis("tier").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn in_a_cluster() {
    let nodes = three().await;
    race(&nodes.each_ref().map(|node| node.cache.clone()), Writer::Here(nodes[0].cache.clone())).await;
}
