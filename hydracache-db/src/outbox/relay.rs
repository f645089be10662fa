//! Publishes outbox rows on the invalidation bus.

use std::time::{Duration, Instant};

use ::sqlx::Pool;
use hydracache_runtime::db_support::masked;
use hydracache_runtime::{ErrorKind, HydraCache, WriteReceipt};

use super::migrate::explained;
use super::reader::{Found, HiddenRows, Reader, Row, missing_head};
use super::statement::Statement;
use super::table_flushes::TableFlushes;
use super::targets::Targets;
use super::trim::trim_published;
use super::{Dialect, OutboxDatabase, OutboxKind};
use crate::cache::DbCache;
use crate::error::{Context, DbError, Result};

/// How long published rows are kept by default. Followers may still have to read them.
const KEEP: Duration = Duration::from_secs(3600);

/// The most rows in one write. The publish queue replaces so many by a flush.
const MAX_ROWS: usize = 200_000;

/// The maximum duration of a run. After that, everything is invalidated instead of the rows that are left.
const LIMIT: Duration = Duration::from_secs(3600);

/// The subject of its problems.
const RELAY: &str = "relay";

/// Publishes outbox rows on the invalidation buses of caches, in order and at least once, and deletes old
/// published rows.
///
/// Use it where processes share an invalidation bus. Otherwise each process reads the outbox with its own
/// [`OutboxFollower`](super::OutboxFollower).
///
/// The database stores how far the relay has got, after every bus has confirmed the rows. If the process dies
/// before that, the next relay publishes them again. Publishing twice does no harm, and neither do several
/// relays for one bus. But one outbox can only feed one bus: a published row is published for all relays.
///
/// If row-level security may hide rows, each run invalidates everything, and the relay reports the
/// `hidden_outbox` problem. It publishes the rows once a policy lets it read them all.
#[derive(Debug)]
#[must_use = "a relay does nothing until it runs"]
pub struct OutboxRelay<DB: OutboxDatabase> {
    pool: Pool<DB>,
    targets: Targets,
    keep: Duration,
    flushes: TableFlushes,
}

/// What one run of a relay has done.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Relayed {
    /// The number of rows that were published.
    pub published: u64,
    /// The number of rows that this version does not know, or that concern no cache of the relay. For a row
    /// of an unknown kind, everything is invalidated.
    pub unknown: u64,
    /// How often everything was invalidated because rows were hidden, or deleted before they were published,
    /// or because the database had moved to another server or into an earlier state.
    pub skipped: u64,
    /// The number of published rows that were deleted because of their age.
    pub trimmed: u64,
}

impl<DB: OutboxDatabase> OutboxRelay<DB> {
    /// Creates a relay for the outbox of a database. Add caches before running it.
    pub fn new(pool: Pool<DB>) -> Self {
        Self { pool, targets: Targets::default(), keep: KEEP, flushes: TableFlushes::default() }
    }

    /// Publishes the rows for a namespace and for the cache that contains it.
    pub fn publish_for(mut self, db: &DbCache) -> Self {
        self.targets.add(db);
        self
    }

    /// Publishes the rows for a whole cache: its annotated functions, and each `DbCache` on it.
    pub fn publish_for_cache(mut self, cache: &HydraCache) -> Self {
        self.targets.add_cache(cache);
        self
    }

    /// Sets how long published rows are kept, by the clock of the server. The default is one hour.
    pub fn keep(mut self, keep: Duration) -> Self {
        self.keep = keep;
        self
    }

    /// Publishes all unpublished rows once, then deletes old published rows.
    ///
    /// # Errors
    ///
    /// [`Outbox`](crate::DbErrorKind::Outbox) if the outbox cannot be read or written, and
    /// [`Cache`](crate::DbErrorKind::Cache) if a bus did not confirm a row. The next call publishes the same
    /// rows again.
    ///
    /// # Cancel safety
    ///
    /// The next run publishes the same rows again.
    pub async fn run_once(&self) -> Result<Relayed> {
        let mut relayed = Relayed::default();
        let (position, server) = self.stored_position().await?;
        let mut reader = Reader::new(&self.pool, Some(&position), LIMIT).await?;
        if server.is_some() && reader.server().is_some_and(|now| Some(now) != server.as_deref()) {
            relayed.skipped += 1;
            confirmed(self.targets.publish_flush()).await?;
        }
        // A transaction may span pages, and must act as one.
        let mut rows = Vec::new();
        loop {
            match reader.next(&self.pool, LIMIT).await? {
                Found::Rows(page) => {
                    rows.extend(page);
                    if rows.len() >= MAX_ROWS {
                        self.publish(&std::mem::take(&mut rows), &mut relayed).await?;
                    }
                }
                Found::End => {
                    HiddenRows::withdraw(RELAY, self.targets.caches());
                    break;
                }
                Found::Hidden(hidden) => {
                    hidden.report(RELAY, self.targets.caches());
                    // Only a flush tells the other processes, and any run may have missed a row.
                    relayed.skipped += 1;
                    confirmed(self.targets.publish_flush()).await?;
                    break;
                }
                Found::Skipped(_) => {
                    relayed.skipped += 1;
                    confirmed(self.targets.publish_flush()).await?;
                    break;
                }
            }
        }
        self.publish(&rows, &mut relayed).await?;
        self.flushes.withdraw(Instant::now(), self.targets.caches());
        self.store(&reader).await?;
        relayed.trimmed = trim_published(&self.pool, self.keep).await?;
        Ok(relayed)
    }

    /// How far the last run has got, and on which server.
    async fn stored_position(&self) -> Result<(String, Option<String>)> {
        let sql = "select relayed, server from hydracache_outbox_head where one = 1";
        match DB::fetch_texts(&self.pool, Statement::new(sql, [])).await {
            Err(::sqlx::Error::RowNotFound) => Err(missing_head()),
            fetched => explained(&self.pool, "read_outbox", std::future::ready(fetched)).await,
        }
    }

    /// Publishes rows in their order and waits until each bus has confirmed them.
    async fn publish(&self, rows: &[Row], relayed: &mut Relayed) -> Result<()> {
        self.flushes.count(rows, self.targets.caches());
        let mut receipts = Vec::new();
        let mut all = Vec::new();
        for row in rows {
            let sent = match &row.record {
                Ok(record) if record.kind == OutboxKind::Message => continue,
                Ok(record) => self.targets.invalidations(record),
                Err(_unknown_kind) => {
                    relayed.unknown += 1;
                    receipts.extend(self.targets.publish_flush());
                    continue;
                }
            };
            relayed.published += u64::from(!sent.is_empty());
            relayed.unknown += u64::from(sent.is_empty());
            all.extend(sent);
        }
        receipts.push(hydracache_runtime::db_support::invalidate_all(&all));
        confirmed(receipts).await
    }

    /// Stores how far the relay has got.
    async fn store(&self, reader: &Reader) -> Result<()> {
        let (position, server) = (reader.position(), reader.server());
        let update = DB::DIALECT.store_relayed(&position, server);
        let stored = DB::execute(&self.pool, vec![update]).await;
        stored.map(drop).map_err(|error| DbError::from_outbox("relay", error))
    }

    /// Calls [`run_once`](Self::run_once) again and again, with a pause of `every` in between. Errors are
    /// retried, and the first of each outage is logged. Never returns.
    ///
    /// # Cancel safety
    ///
    /// Cancelling it is like cancelling [`run_once`](Self::run_once).
    pub async fn run(&self, every: Duration) {
        let mut was_working = true;
        loop {
            let relayed = self.run_once().await;
            match (&relayed, was_working) {
                (Err(error), true) => {
                    tracing::warn!(error = %masked(&error), "the outbox relay failed and will try again");
                }
                (Ok(_), false) => tracing::info!("the outbox relay works again"),
                _ => {}
            }
            was_working = relayed.is_ok();
            tokio::time::sleep(every).await;
        }
    }
}

/// Waits until all buses have confirmed.
async fn confirmed(receipts: Vec<WriteReceipt>) -> Result<()> {
    for receipt in receipts {
        if let Err(error) = receipt.await
            // No entry can have such a key or tag, so nothing is lost.
            && !matches!(error.kind(), ErrorKind::KeyTooLong | ErrorKind::TagTooLong)
        {
            return Err(DbError::from_cache(Context::of("relay"), error));
        }
    }
    Ok(())
}

impl Dialect {
    fn store_relayed(self, position: &str, server: Option<&str>) -> Statement {
        let set = match self {
            Self::Postgres => "relayed = $1, server = $2",
            Self::Sqlite | Self::MySql => "relayed = ?, server = ?",
        };
        let sql = format!("update hydracache_outbox_head set {set} where one = 1");
        Statement::new(sql, [Some(position).into(), server.into()])
    }
}
