//! Opens the embedded SQLite database and fills it on first use.

use std::fmt::{self, Display, Formatter};
use std::path::{Path, PathBuf};

use sqlx::sqlite::{SqliteConnectOptions, SqliteJournalMode, SqlitePoolOptions, SqliteSynchronous};
use sqlx::{ConnectOptions, SqlitePool};
use tempfile::TempDir;

use crate::load::{self, LOADED};
use crate::source::{self, BadLine};

/// Number of connections. sqlx runs each SQLite connection on its own thread; more than 8 did not improve
/// throughput.
const CONNECTIONS: u32 = 8;

/// Size of the memory map: larger than the database, so that reads need no copy.
const MAPPED_BYTES: &str = "67108864";

/// An open database that contains the airports.
#[derive(Debug)]
pub(crate) struct Database {
    pool: SqlitePool,
    /// Deletes the temporary folder on drop.
    directory: Option<TempDir>,
}

impl Database {
    /// Opens the database at `path`, or a temporary one that `close` deletes.
    pub(crate) async fn open(path: Option<&Path>) -> Result<Self, OpenError> {
        let (path, directory) = if let Some(path) = path {
            (path.to_owned(), None)
        } else {
            let directory = tempfile::tempdir().map_err(OpenError::Temporary)?;
            (directory.path().join("airports.db"), Some(directory))
        };
        let failed = |source| OpenError::Sql { path: path.clone(), source };
        let pool = connect(&path).await.map_err(failed)?;
        let version: i32 =
            sqlx::query_scalar("PRAGMA user_version").fetch_one(&pool).await.map_err(failed)?;
        if version != LOADED {
            let airports = source::read(source::AIRPORTS_CSV).map_err(OpenError::Data)?;
            load::load(&pool, &airports).await.map_err(failed)?;
        }
        Ok(Self { pool, directory })
    }

    pub(crate) fn pool(&self) -> SqlitePool {
        self.pool.clone()
    }

    /// Closes all connections, then deletes a temporary database. Some systems cannot delete an open file.
    pub(crate) async fn close(self) {
        self.pool.close().await;
        if let Some(Err(error)) = self.directory.map(TempDir::close) {
            eprintln!("airports: cannot delete the temporary database: {error}");
        }
    }
}

/// Opens a pool for many short reads and few writes. In WAL mode, a write does not block reads.
async fn connect(path: &Path) -> Result<SqlitePool, sqlx::Error> {
    let options = SqliteConnectOptions::new()
        .filename(path)
        .create_if_missing(true)
        .journal_mode(SqliteJournalMode::Wal)
        .synchronous(SqliteSynchronous::Normal)
        .pragma("mmap_size", MAPPED_BYTES)
        .pragma("temp_store", "memory")
        // The program does not use the log, and logging costs time on each query.
        .disable_statement_logging();
    SqlitePoolOptions::new()
        .max_connections(CONNECTIONS)
        // Connections to a local file do not break, so they need no ping and no replacement.
        .test_before_acquire(false)
        .idle_timeout(None)
        .max_lifetime(None)
        .connect_with(options)
        .await
}

/// The reason why the database cannot be opened.
#[derive(Debug)]
pub(crate) enum OpenError {
    Temporary(std::io::Error),
    Data(BadLine),
    Sql { path: PathBuf, source: sqlx::Error },
}

impl Display for OpenError {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Temporary(error) => write!(formatter, "cannot create a temporary folder: {error}"),
            Self::Data(error) => write!(formatter, "cannot load the airports: {error}"),
            Self::Sql { path, source } => {
                write!(formatter, "cannot open the database {}: {source}", path.display())
            }
        }
    }
}

impl std::error::Error for OpenError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Temporary(error) => Some(error),
            Self::Data(error) => Some(error),
            Self::Sql { source, .. } => Some(source),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn count(database: &Database) -> i64 {
        sqlx::query_scalar("SELECT count(*) FROM airports JOIN positions USING (id)")
            .fetch_one(&database.pool())
            .await
            .unwrap()
    }

    #[tokio::test]
    async fn a_file_is_loaded_once_and_then_reused() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("kept.db");
        for _ in 0..2 {
            let database = Database::open(Some(&path)).await.unwrap();
            assert_eq!(count(&database).await, 28_298);
            database.close().await;
        }
    }

    #[tokio::test]
    async fn an_error_names_the_path() {
        let error = Database::open(Some(Path::new("no/such/folder/airports.db"))).await.unwrap_err();
        assert!(error.to_string().contains("no/such/folder/airports.db"), "{error}");
    }
}
