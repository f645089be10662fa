//! A new database for each test, and a program that writes to it without knowing about caches.

use std::time::Duration;

use hydracache_db::outbox;
use sqlx::pool::PoolConnection;
use sqlx::{AssertSqlSafe, MySqlPool, PgPool, SqlitePool};

use super::{servers, within};

/// Between two queries of a wait. With `test_tools::wait::until`, these futures would not be `Send`.
const PAUSE: Duration = Duration::from_millis(2);

/// The kind of a database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Sqlite,
    Postgres,
    MariaDb,
}

impl Kind {
    /// Whether the database has a server, whose connections can be cut.
    pub(crate) fn has_server(self) -> bool {
        self != Self::Sqlite
    }

    /// Whether constraints can be checked at the commit, which then fails.
    pub(crate) fn can_reject_a_commit(self) -> bool {
        self != Self::MariaDb
    }

    /// The statement that returns the id of the current connection.
    pub(crate) fn own_connection(self) -> &'static str {
        match self {
            Self::Sqlite => unreachable!("SQLite has no server"),
            Self::Postgres => "select pg_backend_pid()::bigint",
            Self::MariaDb => "select cast(connection_id() as signed)",
        }
    }
}

/// A new database. If it is a file, dropping this removes it.
pub(crate) struct TestDatabase {
    pub(crate) url: String,
    pub(crate) other_program: OtherProgram,
    _folder: Option<tempfile::TempDir>,
}

impl TestDatabase {
    /// Creates a database with three users and the outbox tables. Returns `None` without a server.
    pub(crate) async fn new(kind: Kind) -> Option<Self> {
        let (url, folder) = match kind {
            Kind::Sqlite => {
                let (url, folder) = servers::sqlite();
                (url, Some(folder))
            }
            Kind::Postgres => (servers::postgres().await?, None),
            Kind::MariaDb => (servers::mariadb().await?, None),
        };
        Some(Self::at(kind, url, folder).await)
    }

    /// Creates the database on MySQL, which the adapters of MariaDB can use.
    pub(crate) async fn on_mysql() -> Option<Self> {
        Some(Self::at(Kind::MariaDb, servers::mysql().await?, None).await)
    }

    async fn at(kind: Kind, url: String, folder: Option<tempfile::TempDir>) -> Self {
        let other_program = OtherProgram::connect(kind, &url).await;
        other_program.migrate().await;
        other_program
            .run("create table users (id bigint primary key, name varchar(200) not null, version bigint not null)")
            .await;
        other_program.run("insert into users values (1, 'Ada', 1), (2, 'Grace', 1), (3, 'Edith', 1)").await;
        Self { url, other_program, _folder: folder }
    }
}

/// Another program that writes to the same database.
#[derive(Clone)]
pub(crate) enum OtherProgram {
    Sqlite(SqlitePool),
    Postgres(PgPool),
    MariaDb(MySqlPool),
}

/// Runs the same code on each type of pool.
macro_rules! on_pool {
    ($other_program:expr, $pool:ident => $what:expr) => {
        match $other_program {
            OtherProgram::Sqlite($pool) => $what,
            OtherProgram::Postgres($pool) => $what,
            OtherProgram::MariaDb($pool) => $what,
        }
    };
}

impl OtherProgram {
    async fn connect(kind: Kind, url: &str) -> Self {
        match kind {
            Kind::Sqlite => {
                let pool = SqlitePool::connect(url).await.unwrap();
                // Stored in the file, so it applies to all connections.
                sqlx::raw_sql("pragma journal_mode = wal").execute(&pool).await.unwrap();
                Self::Sqlite(pool)
            }
            Kind::Postgres => Self::Postgres(PgPool::connect(url).await.unwrap()),
            Kind::MariaDb => Self::MariaDb(MySqlPool::connect(url).await.unwrap()),
        }
    }

    async fn migrate(&self) {
        on_pool!(self, pool => outbox::migrate(pool).await.unwrap());
    }

    pub(crate) async fn run(&self, sql: &str) {
        on_pool!(self, pool => drop(sqlx::raw_sql(AssertSqlSafe(sql)).execute(pool).await.unwrap()));
    }

    pub(crate) async fn number(&self, sql: &str) -> i64 {
        let sql = AssertSqlSafe(sql.to_owned());
        on_pool!(self, pool => sqlx::query_scalar(sql).fetch_one(pool).await.unwrap())
    }

    /// The number of outbox rows that satisfy a condition.
    pub(crate) async fn outbox(&self, condition: &str) -> i64 {
        self.number(&format!("select count(*) from hydracache_outbox where {condition}")).await
    }

    pub(crate) async fn rename(&self, id: i64, name: &str) {
        self.run(&format!("update users set name = '{name}' where id = {id}")).await;
    }

    /// Locks the table of users, so that every query on it waits.
    pub(crate) async fn lock_users(&self) -> LockedUsers {
        match self {
            Self::Sqlite(_) => unreachable!("readers of SQLite do not wait"),
            Self::Postgres(pool) => {
                let mut holder = pool.acquire().await.unwrap();
                sqlx::raw_sql("begin; lock table users").execute(&mut *holder).await.unwrap();
                LockedUsers { other_program: self.clone(), holder: Holder::Postgres(holder) }
            }
            Self::MariaDb(pool) => {
                let mut holder = pool.acquire().await.unwrap();
                sqlx::raw_sql("lock tables users write").execute(&mut *holder).await.unwrap();
                LockedUsers { other_program: self.clone(), holder: Holder::MariaDb(holder) }
            }
        }
    }

    /// Kills another connection, and waits until it is gone.
    pub(crate) async fn cut(&self, connection: i64) {
        let left = match self {
            Self::Sqlite(_) => unreachable!("SQLite has no server"),
            Self::Postgres(_) => {
                self.run(&format!("select pg_terminate_backend({connection})")).await;
                format!("select count(*) from pg_stat_activity where pid = {connection}")
            }
            Self::MariaDb(_) => {
                self.run(&format!("kill {connection}")).await;
                format!("select count(*) from information_schema.processlist where id = {connection}")
            }
        };
        let gone = async {
            while self.number(&left).await != 0 {
                tokio::time::sleep(PAUSE).await;
            }
        };
        within("waiting for a connection to end", gone).await;
    }
}

/// The locked table of users. Nothing can read it until [`unlock`](Self::unlock).
pub(crate) struct LockedUsers {
    other_program: OtherProgram,
    holder: Holder,
}

enum Holder {
    Postgres(PoolConnection<sqlx::Postgres>),
    MariaDb(PoolConnection<sqlx::MySql>),
}

impl LockedUsers {
    /// Waits until a query waits for the lock.
    pub(crate) async fn wait_for_query(&self) {
        let waiting = match self.holder {
            Holder::Postgres(_) => {
                "select count(*) from pg_locks where not granted and locktype = 'relation' and \
                 database = (select oid from pg_database where datname = current_database())"
            }
            Holder::MariaDb(_) => {
                "select count(*) from information_schema.processlist where db = database() and \
                 state = 'Waiting for table metadata lock'"
            }
        };
        let blocked = async {
            while self.other_program.number(waiting).await == 0 {
                tokio::time::sleep(PAUSE).await;
            }
        };
        within("waiting for a query to wait", blocked).await;
    }

    pub(crate) async fn unlock(self) {
        match self.holder {
            Holder::Postgres(mut holder) => {
                sqlx::raw_sql("commit").execute(&mut *holder).await.unwrap();
            }
            Holder::MariaDb(mut holder) => {
                sqlx::raw_sql("unlock tables").execute(&mut *holder).await.unwrap();
            }
        }
    }
}
