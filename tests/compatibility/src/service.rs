//! Cached reads of numbers in files, and each way to invalidate them.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::{fs, io};

use anyhow::{Result, bail};
use hydracache::writes::AtCommit;
use hydracache::{HydraCache, HydraCacheEntity, cached, invalidates};
use hydracache_db::sqlx::sqlx::{self, SqlitePool};
use hydracache_db::{BeginTransaction, DbCache};
use serde::{Deserialize, Serialize};

/// The ways to invalidate. Each has a value and a file of that name.
pub const WAYS: [&str; 6] = ["key", "tag", "all", "entity", "list", "namespace"];

/// A further way, for rolling deploys only: the key of two statements. The samples do not have it.
pub const QUERY: &str = "query";

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "row", collection = "rows", id = i64)]
struct Row(u64);

#[cached(name = "numbers.get", key = "number:{name}", skip(folder), tags = ["number:{name}"], version = 3, loader)]
async fn number(folder: &Path, name: &str) -> io::Result<u64> {
    read_file(&folder.join(name))
}

/// Has the default name and key.
#[cached(skip(folder))]
async fn total(folder: &Path, name: &str) -> io::Result<u64> {
    read_file(&folder.join(name))
}

fn read_file(file: &Path) -> io::Result<u64> {
    fs::read_to_string(file)?.parse().map_err(io::Error::other)
}

#[invalidates(number("key"), at = commit(tx))]
fn by_key(tx: &mut impl AtCommit) {}

#[invalidates(tags = ["number:tag"], at = commit(tx))]
fn by_tag(tx: &mut impl AtCommit) {}

#[invalidates(all(total), at = commit(tx))]
fn by_function(tx: &mut impl AtCommit) {}

/// Only runs the statements of [`QUERY`]. Their numbers come from the file.
static POOL: LazyLock<SqlitePool> =
    LazyLock::new(|| SqlitePool::connect_lazy("sqlite::memory:").expect("the URL is valid"));

/// The service of one process.
#[derive(Debug, Clone)]
pub struct Service {
    /// The cache of its rows.
    pub db: DbCache,
    folder: PathBuf,
}

impl Service {
    /// `cache` must be the default cache of the runtime.
    pub fn new(cache: HydraCache, folder: &Path) -> Self {
        Self { db: DbCache::new(cache, "db").with_outbox(), folder: folder.to_owned() }
    }

    /// The number in a file, through the cache.
    pub async fn read(&self, name: &str) -> Result<u64> {
        let file = self.folder.join(name);
        let row = async move { read_file(&file).map(Row) };
        Ok(match name {
            "all" => total(&self.folder, name).await?,
            "entity" => self.db.for_entity::<Row>(1).load(|| row).await?.0,
            "list" => {
                self.db.for_collection::<Row>().load_all(|| async { row.await.map(|row| vec![row]) }).await?
                    [0]
                .0
            }
            "namespace" => self.db.cached::<Row>().key(name).load(|| row).await?.0,
            QUERY => self.one_statement().await?.min(self.another_statement().await?),
            _ => number(&self.folder, name).await?,
        })
    }

    /// The entry of the query `name`, without the tags of its type. So the write of a row leaves it alone.
    pub(crate) async fn read_without_tags(&self, name: &str) -> Result<u64> {
        let file = self.folder.join(name);
        let view = self.db.cache().typed::<Option<Row>>(self.db.namespace());
        let load = || async move { read_file(&file).map(|number| Some(Row(number))) };
        Ok(view.get_or_load(name, hydracache::CacheOptions::new(), load).await?.map_or(0, |row| row.0))
    }

    async fn one_statement(&self) -> Result<u64> {
        let file = self.folder.join(QUERY);
        let query = sqlx::query("select 1").try_map(move |_| Ok(read_file(&file)?));
        Ok(self.db.cached().key(QUERY).sqlx_one(&*POOL, query).await?)
    }

    async fn another_statement(&self) -> Result<u64> {
        let file = self.folder.join(QUERY);
        let query = sqlx::query("select 2").try_map(move |_| Ok(read_file(&file)?));
        Ok(self.db.cached().key(QUERY).sqlx_one(&*POOL, query).await?)
    }

    /// Invalidates without a transaction.
    pub async fn invalidate(&self, way: &str) -> Result<()> {
        match way {
            "key" => drop(number::invalidate(way).await?),
            "tag" => self.db.cache().invalidate_tag("number:tag").await?,
            "all" => total::clear().await?,
            "entity" => self.db.invalidate_entity::<Row>(1).await?,
            "list" => self.db.invalidate_entity::<Row>(2).await?,
            "namespace" => self.db.clear().await?,
            QUERY => drop(self.db.invalidate_key(QUERY).await?),
            _ => bail!("there is no way `{way}`"),
        }
        Ok(())
    }

    /// Invalidates in a transaction, which writes the outbox.
    pub async fn commit(&self, pool: impl BeginTransaction, way: &str) -> Result<()> {
        let mut tx = self.db.begin(pool).await?;
        match way {
            "key" => by_key(&mut tx),
            "tag" => by_tag(&mut tx),
            "all" => by_function(&mut tx),
            "entity" => _ = tx.invalidates_entity::<Row>(1),
            "list" => _ = tx.invalidates_entity::<Row>(2),
            "namespace" => _ = tx.invalidates_all(),
            QUERY => _ = tx.invalidates_key(QUERY),
            _ => bail!("there is no way `{way}`"),
        }
        Ok(tx.commit().await?)
    }
}
