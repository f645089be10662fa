//! [`OutboxBus`]: an invalidation bus over the outbox table.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use ::sqlx::Pool;
use async_trait::async_trait;
use hydracache_runtime::bus_support::TaskReceiver;
use hydracache_runtime::db_support::masked;
use hydracache_runtime::{
    CacheInvalidationBus, CacheInvalidationFrame, CacheInvalidationMessage, CacheInvalidationReceive,
    CacheInvalidationReceiver, CacheResult, Error, Marker, ReadProgress,
};
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};

use super::message_rows::Parts;
use super::own_pool::{own_pool, reader_pool};
use super::reader::{Found, Reader};
use super::statement::Statement;
use super::{OutboxBatch, OutboxDatabase, OutboxKind, OutboxRecord};
use crate::error::Result;

/// The default name of the bus.
const DEFAULT_NAME: &str = "hydracache";

/// The default time between two reads.
const POLL: Duration = Duration::from_millis(50);

/// The time limit of each statement.
const LIMIT: Duration = Duration::from_secs(4);

/// The number of received messages that wait for the cache.
const QUEUE: usize = 256;

/// An invalidation bus over the outbox table of a database, for services that share a database, but run no
/// server for messages.
///
/// It also carries the invalidations that belong to no transaction, such as
/// `cache.invalidate_tag("users").await`. Those of transactions need no bus: an
/// [`OutboxFollower`](super::OutboxFollower) applies them.
///
/// ```
/// use hydracache_db::HydraCache;
/// use hydracache_db::outbox::{self, OutboxBus, OutboxDatabase};
///
/// # async fn example<DB: OutboxDatabase>(pool: hydracache_db::sqlx::sqlx::Pool<DB>) -> hydracache_db::Result<()> {
/// outbox::migrate(&pool).await?;
/// let cache = HydraCache::local().invalidation_bus(OutboxBus::start(pool).await?).build();
/// # drop(cache);
/// # Ok(())
/// # }
/// ```
///
/// An invalidation that was awaited is committed. Other processes apply it after half of
/// [`poll_every`](Self::poll_every) on average. A process that was cut off continues where it has stopped. If
/// rows were deleted meanwhile, or the database has moved to another server, its cache drops all entries. The
/// same happens after [`max_lag`](Self::max_lag) without a read.
///
/// If row-level security hides the rows, the cache reports the `hidden_outbox` problem. It receives nothing,
/// and so loads every value, until a policy lets it read them. It still publishes if a policy allows its
/// inserts.
///
/// Each cache on the bus has two connections of its own, outside the pool. Delete old rows with
/// [`trim`](super::trim) from time to time. Keep the tokio runtime in which the bus was started as long as
/// the cache.
pub struct OutboxBus<DB: OutboxDatabase> {
    shared: Arc<Shared<DB>>,
    runtime: Handle,
}

/// What the subscriptions use too.
struct Shared<DB: OutboxDatabase> {
    /// The pool of the program. Only its settings are used.
    pool: Pool<DB>,
    publisher: Pool<DB>,
    name: String,
    poll: Duration,
    max_lag: Duration,
    /// New subscriptions begin here. `None` until the outbox was read.
    position: Mutex<Option<String>>,
    /// Identifies this bus in the rows that it writes.
    id: String,
    published: Mutex<Published>,
}

/// The messages of one bus, by their numbers.
#[derive(Debug, Default)]
struct Published {
    last: u64,
    /// Those that may not be committed yet.
    running: BTreeSet<u64>,
}

impl Published {
    fn begin(&mut self) -> u64 {
        self.last += 1;
        self.running.insert(self.last);
        self.last
    }

    /// All messages up to this number were committed or have failed.
    fn ended(&self) -> u64 {
        self.running.first().map_or(self.last, |first| first - 1)
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl<DB: OutboxDatabase> OutboxBus<DB> {
    /// Starts a bus over the outbox of the database that `pool` connects to.
    ///
    /// # Errors
    ///
    /// [`Outbox`](crate::DbErrorKind::Outbox) if the outbox cannot be read, for example because
    /// [`migrate`](super::migrate) was not run. With `HYDRACACHE_ENABLED=false` the start does not
    /// contact the database, and cannot fail.
    ///
    /// # Panics
    ///
    /// If called outside a tokio runtime.
    pub async fn start(pool: Pool<DB>) -> Result<Self> {
        let publisher = own_pool(&pool, 1);
        let position = if hydracache_runtime::db_support::is_caching_enabled() {
            Some(Reader::new(&publisher, None, LIMIT).await?.position())
        } else {
            None
        };
        let shared = Shared {
            pool,
            publisher,
            name: DEFAULT_NAME.to_owned(),
            poll: POLL,
            max_lag: ReadProgress::DEFAULT_MAX_LAG,
            position: position.into(),
            id: hex::encode(Marker::random().as_bytes()),
            published: Mutex::default(),
        };
        Ok(Self { shared: Arc::new(shared), runtime: Handle::current() })
    }

    /// Sets the name of the bus (default `hydracache`), for several deployments on one database.
    #[must_use]
    pub fn name(self, name: impl Into<String>) -> Self {
        self.with(|shared| shared.name = name.into())
    }

    /// Sets how often the outbox is read (default 50 ms).
    #[must_use]
    pub fn poll_every(self, poll: Duration) -> Self {
        self.with(|shared| shared.poll = poll)
    }

    /// Sets how long cached values are trusted while the outbox cannot be read (default 10 s, at least 100
    /// ms).
    ///
    /// Each time that this has passed, the cache is flushed and logs a warning. The health report is degraded
    /// from the first failed read on.
    #[must_use]
    pub fn max_lag(self, limit: Duration) -> Self {
        self.with(|shared| shared.max_lag = limit)
    }

    fn with(self, change: impl FnOnce(&mut Shared<DB>)) -> Self {
        let Self { mut shared, runtime } = self;
        change(Arc::get_mut(&mut shared).expect("a bus that is not used yet has no subscriptions"));
        Self { shared, runtime }
    }
}

impl<DB: OutboxDatabase> fmt::Debug for OutboxBus<DB> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("OutboxBus").field("name", &self.shared.name).finish_non_exhaustive()
    }
}

#[async_trait]
impl<DB: OutboxDatabase> CacheInvalidationBus for OutboxBus<DB> {
    async fn publish(&self, message: CacheInvalidationMessage) -> CacheResult<()> {
        let shared = Arc::clone(&self.shared);
        let published = self.runtime.spawn(async move { shared.publish(message).await });
        published
            .await
            .map_err(|error| Error::caused_by("the tokio runtime of the outbox bus has ended", error))?
    }

    fn max_batch_bytes(&self) -> Option<usize> {
        Some(hydracache_runtime::bus_support::BATCH_BYTES)
    }

    fn subscribe(&self) -> Box<dyn CacheInvalidationReceiver> {
        let (received, messages) = mpsc::channel(QUEUE);
        let progress = ReadProgress::new(self.shared.max_lag);
        let subscriber = Subscriber {
            shared: Arc::clone(&self.shared),
            received,
            before: lock(&self.shared.published).ended(),
            from: lock(&self.shared.position).clone(),
            parts: Parts::default(),
        };
        Box::new(
            TaskReceiver::new(messages, self.runtime.spawn(subscriber.run(progress.clone())))
                .with_progress(progress),
        )
    }
}

impl<DB: OutboxDatabase> Shared<DB> {
    async fn publish(&self, message: CacheInvalidationMessage) -> CacheResult<()> {
        let frame = CacheInvalidationFrame::new(&self.name, message).encode()?;
        let number = lock(&self.published).begin();
        let records = DB::DIALECT.message_rows(&self.name, &format!("{}:{number}", self.id), &frame);
        let batch = OutboxBatch { records, notifies: false };
        let statements = DB::DIALECT.insert_statements(&batch).into_iter().map(|(sql, values)| {
            let values: Vec<_> = values.iter().map(|value| value.as_deref().into()).collect();
            Statement::new(sql, values)
        });
        // The program may have renewed its password.
        self.publisher.set_connect_options((*self.pool.connect_options()).clone());
        let written = timeout(LIMIT, DB::execute(&self.publisher, statements.collect())).await;
        lock(&self.published).running.remove(&number);
        match written {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(error)) => Err(Error::caused_by("the invalidation was not written to the outbox", error)),
            Err(_) => Err(Error::Backend(format!(
                "the invalidation was not written to the outbox within {LIMIT:?}"
            ))),
        }
    }
}

/// The task that reads the outbox for one subscription.
struct Subscriber<DB: OutboxDatabase> {
    shared: Arc<Shared<DB>>,
    received: mpsc::Sender<CacheInvalidationReceive>,
    /// Messages of this bus up to this number are older than the subscription.
    before: u64,
    /// Where to begin.
    from: Option<String>,
    parts: Parts,
}

impl<DB: OutboxDatabase> Subscriber<DB> {
    async fn run(mut self, progress: ReadProgress) {
        let (mut connection, mut reader) = (reader_pool(&self.shared.pool), None);
        loop {
            let began = Instant::now();
            if let Err(error) = self.pass(&connection, &mut reader, &progress).await {
                progress.failed(&error);
                tracing::debug!(error = %masked(&error), "the outbox cannot be read for invalidations; this will be retried");
                // It may hang, for example on a server that has failed.
                let broken = std::mem::replace(&mut connection, reader_pool(&self.shared.pool));
                tokio::spawn(async move { broken.close().await });
                if let Some(reader) = &mut reader {
                    reader.reconnected();
                }
            } else {
                progress.confirm(began);
            }
            sleep(self.shared.poll.min(progress.interval())).await;
        }
    }

    /// Passes on all new messages.
    async fn pass(
        &mut self,
        connection: &Pool<DB>,
        reader: &mut Option<Reader>,
        progress: &ReadProgress,
    ) -> Result<()> {
        let reader = match reader {
            Some(reader) => reader,
            None => reader.insert(Reader::new(connection, self.from.as_deref(), LIMIT).await?),
        };
        loop {
            match reader.next(connection, LIMIT).await? {
                Found::Rows(rows) => {
                    for record in rows.into_iter().filter_map(|row| row.record.ok()) {
                        self.pass_on(record).await;
                    }
                }
                Found::Skipped(_) => {
                    self.send(CacheInvalidationReceive::Lagged(1)).await;
                    break;
                }
                // Not an error, because a process that only publishes needs no policy for reading.
                Found::Hidden(hidden) => {
                    progress.set_hidden_outbox(Some(hidden.finding()));
                    break;
                }
                Found::End => {
                    progress.set_hidden_outbox(None);
                    break;
                }
            }
        }
        *lock(&self.shared.position) = Some(reader.position());
        if self.from.is_none() {
            // Messages between the subscription and the first read are unknown.
            self.from = Some(reader.position());
            self.send(CacheInvalidationReceive::Lagged(1)).await;
        }
        Ok(())
    }

    async fn pass_on(&mut self, record: OutboxRecord) {
        if record.kind != OutboxKind::Message
            || record.cache.as_deref() != Some(DB::DIALECT.bus_column(&self.shared.name))
        {
            return;
        }
        let number = record.origin.as_deref().and_then(|origin| origin.strip_prefix(&self.shared.id));
        let number: Option<u64> = number.and_then(|number| number.strip_prefix(':')?.parse().ok());
        if number.is_some_and(|number| number <= self.before) {
            return;
        }
        let Some(frame) = self.parts.add(record) else { return };
        let message = CacheInvalidationFrame::decode_for(&self.shared.name, &frame);
        let message =
            message.map_or_else(CacheInvalidationReceive::Undecodable, CacheInvalidationReceive::Message);
        self.send(message).await;
    }

    async fn send(&self, what: CacheInvalidationReceive) {
        // An error means that the cache no longer listens. Then this task exits too.
        let _ = self.received.send(what).await;
    }
}
