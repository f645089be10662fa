//! Lists of teams, pages that depend on all teams, and a write that moves a user.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::Duration;

use hydracache::{cached, invalidates};
use tokio::sync::Semaphore;
use tokio::time::sleep;

use super::cell::{Caching, Cell};

pub(super) const TEAMS: usize = 1_000;
const FIGURES: usize = 5;

const SHORT_QUERY: Duration = Duration::from_millis(20);
const LONG_QUERY: Duration = Duration::from_millis(100);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Query {
    Members(usize),
    /// A part of each page.
    Figure(usize),
}

/// A query returns the number of commits that it has seen.
pub(super) struct Database {
    pool: Semaphore,
    commits: AtomicU64,
    commits_of_team: Vec<AtomicU64>,
    pub(super) queries: AtomicU64,
}

impl Database {
    pub(super) fn commits(&self, query: Query) -> u64 {
        match query {
            Query::Members(team) => self.commits_of_team[team].load(SeqCst),
            Query::Figure(_) => self.commits.load(SeqCst),
        }
    }

    async fn select(&self, query: Query) -> u64 {
        let _connection = self.pool.acquire().await;
        self.queries.fetch_add(1, SeqCst);
        let seen = self.commits(query);
        sleep(if let Query::Members(_) = query { SHORT_QUERY } else { LONG_QUERY }).await;
        seen
    }

    /// Returns the former team. The statement has its own task, because a database finishes it without its
    /// client.
    async fn move_user(self: Arc<Self>, to: usize, after_commit: Duration) -> usize {
        let from = (to + 1) % TEAMS;
        let statement = tokio::spawn(async move {
            let _connection = self.pool.acquire().await;
            sleep(SHORT_QUERY).await;
            for commits in [&self.commits, &self.commits_of_team[from], &self.commits_of_team[to]] {
                commits.fetch_add(1, SeqCst);
            }
        });
        statement.await.expect("the statement does not panic");
        sleep(after_commit).await;
        from
    }
}

#[cached(skip(database), tags = ["team:{team}"])]
async fn members(database: &Database, team: usize) -> u64 {
    database.select(Query::Members(team)).await
}

#[cached(skip(database), tags = ["figures"])]
async fn figure(database: &Database, number: usize) -> u64 {
    database.select(Query::Figure(number)).await
}

#[cached(skip(database))]
async fn section(database: &Database, kind: usize) -> u64 {
    let mut oldest = u64::MAX;
    for number in 1..FIGURES {
        oldest = oldest.min(figure(database, number).await);
    }
    oldest
}

#[cached(skip(database))]
async fn page(database: &Database, tenant: usize) -> u64 {
    section(database, tenant % 3).await.min(figure(database, 0).await)
}

/// It learns the former team only from its result, so it hides all teams.
#[invalidates(tags = ["figures", "team:{to}", "team:{result}"], new_row = false)]
async fn move_user(database: Arc<Database>, to: usize, after_commit: Duration) -> usize {
    database.move_user(to, after_commit).await
}

pub(super) struct Service {
    caching: Caching,
    pub(super) database: Arc<Database>,
    moka: moka::future::Cache<Query, u64>,
}

impl Service {
    pub(super) fn new(cell: Cell) -> Self {
        let database = Database {
            pool: Semaphore::new(cell.connections()),
            commits: AtomicU64::new(0),
            commits_of_team: (0..TEAMS).map(|_| AtomicU64::new(0)).collect(),
            queries: AtomicU64::new(0),
        };
        Self { caching: cell.caching, database: Arc::new(database), moka: moka::future::Cache::new(10_000) }
    }

    pub(super) async fn members(&self, team: usize) -> u64 {
        match self.caching {
            Caching::HydraCache => members(&self.database, team).await,
            Caching::Moka | Caching::NoCache => self.by_hand(Query::Members(team)).await,
        }
    }

    /// Returns the commits that its oldest figure has seen.
    pub(super) async fn page(&self, tenant: usize) -> u64 {
        if self.caching == Caching::HydraCache {
            return page(&self.database, tenant).await;
        }
        let mut oldest = u64::MAX;
        for number in 0..FIGURES {
            oldest = oldest.min(self.by_hand(Query::Figure(number)).await);
        }
        oldest
    }

    async fn by_hand(&self, query: Query) -> u64 {
        let select = self.database.select(query);
        if self.caching == Caching::Moka { self.moka.get_with(query, select).await } else { select.await }
    }

    pub(super) async fn move_user(&self, to: usize, after_commit: Duration) {
        let database = Arc::clone(&self.database);
        if self.caching == Caching::HydraCache {
            move_user(database, to, after_commit).await;
            return;
        }
        let from = database.move_user(to, after_commit).await;
        for query in [from, to].map(Query::Members).into_iter().chain((0..FIGURES).map(Query::Figure)) {
            self.moka.invalidate(&query).await;
        }
    }
}
