//! The settings of a feed.

use std::sync::Arc;

use ::sqlx::ConnectOptions as _;
use ::sqlx::sqlite::SqliteConnectOptions;
use hydracache_runtime::{CacheEntity, CacheKeyBuilder, KeySegment};
use tokio::sync::mpsc;

use super::after_commit::{invalidate_again, schema_version};
use super::changes::WatchedTable;
use super::feed::SqliteFeed;
use crate::cache::DbCache;
use crate::error::{Context, DbError, DbErrorKind, Result};

/// The tables that a [`SqliteFeed`] watches.
#[derive(Debug, Clone, Default)]
#[must_use = "a feed does nothing until it is started"]
pub struct SqliteFeedBuilder {
    tables: Vec<WatchedTable>,
}

impl SqliteFeed {
    /// Starts to configure a feed.
    pub fn builder() -> SqliteFeedBuilder {
        SqliteFeedBuilder::default()
    }
}

impl SqliteFeedBuilder {
    /// Watches the table of an entity. The id of the entity must be the table's `integer primary key`.
    /// Unless its type is [plain](KeySegment::IS_PLAIN), each change invalidates all rows of the entity.
    ///
    /// # Errors
    ///
    /// [`NoTable`](DbErrorKind::NoTable) if the entity does not name its table.
    pub fn rows_of<E: CacheEntity>(mut self, db: &DbCache) -> Result<Self> {
        let Some(name) = E::TABLE else {
            let message = "the entity has no table: add `#[hydracache(table = \"users\")]`";
            let context = Context::of_entity("rows_of", E::ENTITY);
            return Err(DbError::new(DbErrorKind::NoTable, context, message));
        };
        let entity = CacheKeyBuilder::new().segment(E::ENTITY).build_string();
        self.tables.push(WatchedTable {
            name,
            entity,
            is_id_plain: E::Id::IS_PLAIN,
            collection: E::collection_tag(),
            db: db.clone(),
        });
        Ok(self)
    }

    /// Starts the feed. Then [`attach`](SqliteFeed::attach) it to the connections that write.
    ///
    /// The feed opens its own connection to the database in `options`, to find out when commits complete.
    /// An in-memory database belongs to one connection, so there the feed's connection has another, empty
    /// database. That does no harm: nobody else can see an in-memory database before a commit completes.
    ///
    /// # Errors
    ///
    /// [`Connection`](DbErrorKind::Connection) if the connection cannot be opened.
    ///
    /// # Panics
    ///
    /// If called outside a tokio runtime.
    pub async fn start(self, options: &SqliteConnectOptions) -> Result<SqliteFeed> {
        let connection = options.connect().await;
        let mut connection = connection
            .map_err(|error| DbError::caused_by(DbErrorKind::Connection, Context::of("watch"), error))?;
        let tables: Arc<[WatchedTable]> = self.tables.into();
        let (work, received) = mpsc::unbounded_channel();
        let schema = schema_version(&mut connection).await;
        let task = invalidate_again(connection, Arc::clone(&tables), received, schema);
        Ok(SqliteFeed::new(tables, work, tokio::spawn(task)))
    }
}
