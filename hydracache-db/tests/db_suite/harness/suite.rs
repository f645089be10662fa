//! A database, a connected adapter, and a cache.

use std::time::Duration;

use hydracache_db::{DbCache, DbQuery, Result};
use hydracache_runtime::HydraCache;

use super::adapter::{Adapter, End, Write};
use super::database::{OtherProgram, TestDatabase};
use super::user::{EVERYBODY, User, by_id};

/// A pool timeout that no test reaches.
const TIMEOUT: Duration = Duration::from_secs(60);

pub(crate) struct Suite<A> {
    database: TestDatabase,
    pub(crate) adapter: A,
    /// The namespace `db` of a new cache.
    pub(crate) users: DbCache,
}

impl<A: Adapter> Suite<A> {
    /// Returns `None` without a server.
    pub(crate) async fn start() -> Option<Self> {
        Some(Self::on(TestDatabase::new(A::KIND).await?).await)
    }

    #[allow(dead_code, reason = "the tests of planted bugs share this file")]
    pub(crate) async fn on_mysql() -> Option<Self> {
        Some(Self::on(TestDatabase::on_mysql().await?).await)
    }

    async fn on(database: TestDatabase) -> Self {
        let adapter = A::connect(&database.url, 8, TIMEOUT).await;
        Self { database, adapter, users: Self::cache() }
    }

    /// A new cache, as another process would have.
    pub(crate) fn cache() -> DbCache {
        DbCache::new(HydraCache::local().build(), "db")
    }

    /// Connects to the same database with a pool of one connection.
    pub(crate) async fn with_one_connection(&self, acquire_timeout: Option<Duration>) -> A {
        A::connect(&self.database.url, 1, acquire_timeout.unwrap_or(TIMEOUT)).await
    }

    /// Connects to the same database over the Unix socket of its server.
    pub(crate) async fn over_socket(self) -> Option<Self> {
        let url = super::servers::over_socket(&self.database.url).await?;
        Some(Self { adapter: A::connect(&url, 8, TIMEOUT).await, ..self })
    }

    pub(crate) fn other_program(&self) -> &OtherProgram {
        &self.database.other_program
    }

    /// The cached query for one user.
    pub(crate) fn query(&self, id: i64) -> DbQuery<User> {
        self.users.for_entity::<User>(id)
    }

    pub(crate) async fn user(&self, id: i64) -> Option<User> {
        self.adapter.optional(self.query(id), &by_id(id)).await.unwrap()
    }

    /// The name of a user, or `nobody`.
    pub(crate) async fn name(&self, id: i64) -> String {
        self.user(id).await.map_or_else(|| "nobody".to_owned(), |user| user.name)
    }

    /// The names of all users, read as a collection.
    pub(crate) async fn names(&self) -> Vec<String> {
        let everybody =
            self.adapter.all(self.users.collection("users").key("users"), EVERYBODY).await.unwrap();
        everybody.into_iter().map(|user| user.name).collect()
    }

    pub(crate) async fn is_cached(&self, id: i64) -> bool {
        self.users.cache().contains_key(format!("db:user:{id}")).await
    }

    pub(crate) async fn transact(&self, write: Write, end: End) -> Result<()> {
        self.adapter.transact(&self.users, write, end).await
    }
}

/// Prints why a test does not apply.
pub(crate) fn not_applicable(why: &str) {
    eprintln!("not applicable: {why}");
}
