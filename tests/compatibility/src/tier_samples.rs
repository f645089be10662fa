//! Writes samples of the formats since `1ec29d25`: encoded values with a shape or an outline, records with
//! many tags, markers with a time, the checkpoint of an outbox, and the folder of the disk tier.

use std::convert::Infallible;
use std::fs;
use std::path::Path;
use std::time::UNIX_EPOCH;

use anyhow::{Context as _, Result};
use hydracache::{CacheOptions, DiskTier, HydraCache, Runtime, cached};
use hydracache_db::outbox::{self, OutboxFollower};
use hydracache_db::sqlx::sqlx::SqlitePool;
use redis::Commands as _;
use serde::{Deserialize, Serialize};

use crate::samples::{profile, write_records};
use crate::service::Service;
use crate::shared_samples::{redis_records, with_tier};
use crate::{for_all_builds, unique_name};

/// The file of the pins, in the folder of a disk tier.
pub const PINS: &str = "hydracache-disk-1/pins";

/// From this length on, a value is compressed.
const LARGE: usize = 100_000;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Row {
    source: char,
    padding: String,
}

/// Postcard cannot read it back, so it is written with MessagePack.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Untagged {
    /// The first variant that a reader tries.
    Number(u64),
    /// The variant in the samples.
    Letter(char),
}

#[cached(name = "frozen.row", skip(source), tags = ["row:{length}"], version = 2)]
async fn row(source: char, length: usize) -> Row {
    Row { source, padding: " ".repeat(length) }
}

#[cached(name = "frozen.page", skip(source))]
async fn page(source: char) -> Vec<Row> {
    vec![row(source, 1).await]
}

#[cached(name = "frozen.untagged", skip(source))]
async fn untagged(source: char) -> Untagged {
    Untagged::Letter(source)
}

#[cached(name = "frozen.cell", tags = ["a:{id}", "b:{id}"], memory_only)]
async fn cell(id: u32) {}

/// Depends on more than 1,000 tags.
#[cached(name = "frozen.table", skip(source))]
async fn table(source: char, length: usize) -> Row {
    for id in 0..501 {
        cell(id).await;
    }
    Row { source, padding: " ".repeat(length) }
}

/// A list of numbers that is long enough to get an outline. Its 200 tags share slots with other tags.
#[cached(name = "frozen.numbers", skip(source))]
async fn numbers(source: char) -> Vec<u32> {
    for id in 0..100 {
        cell(id).await;
    }
    vec![source.into(); LARGE]
}

/// Invalidates a key of the `memory_only` function that the tables are made of.
pub async fn invalidate_cell(cache: &HydraCache, id: u32) -> Result<()> {
    runtime(cache)?.sync_scope(|| cell::invalidate(id)).await?;
    Ok(())
}

/// The source of the list of numbers.
pub async fn read_numbers(cache: &HydraCache, source: char) -> Result<char> {
    let numbers = runtime(cache)?.scope(numbers(source)).await;
    anyhow::ensure!(numbers == vec![numbers[0]; LARGE], "the list has changed");
    Ok(numbers[0].try_into()?)
}

/// The sources of a small and a large row, of a page that is made of the small row, and of an untagged value.
pub async fn read_rows(cache: &HydraCache, source: char) -> Result<String> {
    let calls = async {
        let rows = [row(source, 1).await, row(source, LARGE).await, page(source).await.remove(0)];
        let Untagged::Letter(letter) = untagged(source).await else { anyhow::bail!("the variant is wrong") };
        Ok(rows.iter().map(|row| row.source).chain([letter]).collect())
    };
    runtime(cache)?.scope(calls).await
}

/// The sources of a small and a large table.
pub async fn read_tables(cache: &HydraCache, source: char) -> Result<String> {
    let calls = async { [table(source, 1).await.source, table(source, LARGE).await.source] };
    Ok(runtime(cache)?.scope(calls).await.iter().collect())
}

/// A runtime with this default cache.
pub fn runtime(cache: &HydraCache) -> Result<Runtime> {
    Ok(Runtime::builder().cache(cache.clone()).provide::<Path>(Path::new("").into()).build()?)
}

/// A cache with the smallest disk tier.
pub fn with_disk(folder: &Path) -> HydraCache {
    HydraCache::local().tier(DiskTier::open(folder).max_bytes(1 << 20)).build()
}

/// A cache on the disk for writing a sample, which should have compressed values too.
pub(crate) fn sample_on_disk(folder: &Path) -> HydraCache {
    for_all_builds().compress_from(4096).tier(DiskTier::open(folder).max_bytes(1 << 20)).build()
}

/// Writes the samples into a folder. All values have the source `a`.
pub async fn write(folder: &Path, redis: &str) -> Result<()> {
    write_records(&folder.join("loaded_values.txt"), loaded_values().await?)?;
    let rows = redis_records(redis, async |cache| read_rows(cache, 'a').await.map(drop)).await?;
    write_records(&folder.join("redis_functions.txt"), rows)?;
    let tables = redis_records(redis, async |cache| read_tables(cache, 'a').await.map(drop)).await?;
    write_records(&folder.join("redis_many_tags.txt"), tables)?;
    let put = async |cache: &HydraCache| {
        Ok(runtime(cache)?.sync_scope(|| untagged::put(Untagged::Letter('p'))).await?)
    };
    write_records(&folder.join("redis_put.txt"), redis_records(redis, put).await?)?;
    write_records(&folder.join("redis_markers.txt"), markers(redis).await?)?;
    write_checkpoint(folder, redis).await?;
    write_disk(&folder.join("disk_functions")).await?;
    write_pins(&folder.join("disk_pins")).await
}

/// A loaded value has one encoding. The value of a `put`, as in `values.txt`, has both.
async fn loaded_values() -> Result<Vec<(&'static str, Vec<u8>)>> {
    let (cache, options) = (HydraCache::local().build(), CacheOptions::new);
    cache.get_or_load("postcard", options(), || async { Ok::<_, Infallible>(profile(1)) }).await?;
    cache
        .get_or_load("message_pack", options(), || async { Ok::<_, Infallible>(Untagged::Letter('a')) })
        .await?;
    let mut records = Vec::new();
    for key in ["postcard", "message_pack"] {
        records.push((key, cache.get_encoded(key).await?.context("the value is not cached")?.into()));
    }
    Ok(records)
}

/// The markers of a tag after a read and after an invalidation, and the Unix time in milliseconds.
pub async fn markers(url: &str) -> Result<[(&'static str, Vec<u8>); 3]> {
    let prefix = unique_name();
    let (cache, name) = (with_tier(url, &prefix), format!("{{{prefix}}}:default:t:row:1"));
    let mut server = redis::Client::open(url)?.get_connection()?;
    read_rows(&cache, 'a').await?;
    let created = server.get(&name)?;
    cache.invalidate_tag("row:1").await?;
    let now = UNIX_EPOCH.elapsed()?.as_millis().to_be_bytes().into();
    Ok([("created", created), ("changed", server.get(&name)?), ("time", now)])
}

/// The outbox has a row after the checkpoint, which invalidates one of the two values in Redis.
async fn write_checkpoint(folder: &Path, redis: &str) -> Result<()> {
    let pool = open_outbox(&folder.join("checkpoint_outbox.sqlite")).await?;
    outbox::migrate(&pool).await?;
    let records =
        redis_records(redis, async |cache| follow_and_read(&pool, cache, 1).await.map(drop)).await?;
    write_records(&folder.join("checkpoint_redis.txt"), records)?;
    Service::new(HydraCache::local().build(), folder).commit(&pool, "entity").await?;
    pool.close().await;
    Ok(())
}

/// Creates the file if it is missing.
pub async fn open_outbox(file: &Path) -> Result<SqlitePool> {
    Ok(SqlitePool::connect(&format!("sqlite://{}?mode=rwc", file.display())).await?)
}

/// Starts a follower, and reads an entity and another row. The source has `number` for both.
pub async fn follow_and_read(pool: &SqlitePool, cache: &HydraCache, number: u64) -> Result<[u64; 2]> {
    let source = std::env::temp_dir().join(unique_name());
    fs::create_dir(&source)?;
    ["entity", "namespace"].iter().try_for_each(|way| fs::write(source.join(way), number.to_string()))?;
    let service = Service::new(cache.clone(), &source);
    let follower = OutboxFollower::new(pool.clone()).apply_to(&service.db).start().await?;
    follower.caught_up().await?;
    let numbers = [service.read("entity").await?, service.read_without_tags("namespace").await?];
    follower.stop().await;
    fs::remove_dir_all(source)?;
    Ok(numbers)
}

/// The large row is invalidated.
async fn write_disk(folder: &Path) -> Result<()> {
    let cache = sample_on_disk(folder);
    read_rows(&cache, 'a').await?;
    cache.invalidate_tag(format!("row:{LARGE}")).await?;
    remove_gitignore(folder)
}

/// A value that only its pins keep valid.
async fn write_pins(folder: &Path) -> Result<()> {
    let cache = sample_on_disk(folder);
    read_numbers(&cache, 'a').await?;
    for id in 0..200 {
        cache.invalidate_tag(format!("other:{id}")).await?;
    }
    remove_gitignore(folder)
}

/// That file would keep the sample out of the repository.
pub(crate) fn remove_gitignore(folder: &Path) -> Result<()> {
    Ok(fs::remove_file(folder.join("hydracache-disk-1/.gitignore"))?)
}
