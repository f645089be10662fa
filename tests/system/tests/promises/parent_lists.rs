//! The guide's recipe for the lists of one parent, in seeded histories on SQLite.
//!
//! After each write, each node reads each list. The answer must be that of the uncached function, and only a
//! list that has changed may be loaded.

use std::collections::HashMap;
use std::sync::Arc;

use fastrand::Rng;
use futures_util::future::BoxFuture;
use hydracache::{CacheEntity as _, HydraCache, HydraCacheEntity, Runtime, Tag, cached, invalidates};
use hydracache_db::{DbCache, DbTransaction};
use serde::{Deserialize, Serialize};
use sqlx::sqlite::SqlitePoolOptions;
use sqlx::{SqliteExecutor, SqlitePool};

use crate::entrances::{Seen, Source};
use crate::places::{Nodes, Place, TOKIO, redis};
use crate::support::{block_on, cache};

/// So few rows that lists are often empty.
const IDS: i64 = 12;
const PROJECTS: i64 = 5;
const STEPS: i64 = 40;

type Tx<'c> = DbTransaction<sqlx::Transaction<'c, sqlx::Sqlite>>;

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "ticket", collection = "tickets")]
struct Ticket {
    #[hydracache(id)]
    id: i64,
    #[hydracache(tenant)]
    project: i64,
    /// The step of its last write.
    version: i64,
}

async fn select(db: &SqlitePool, project: i64) -> Vec<Ticket> {
    let query = sqlx::query_as("select id, version from tickets where project = $1 order by id");
    let rows: Vec<(i64, i64)> = query.bind(project).fetch_all(db).await.unwrap();
    rows.into_iter().map(|(id, version)| Ticket { id, project, version }).collect()
}

#[cached(skip(db), only = ["tickets", "tickets_of:{project}"])]
async fn whole(db: &SqlitePool, project: i64) -> Vec<Ticket> {
    select(db, project).await
}

#[cached(skip(db), tags = ["tickets"])]
async fn not_narrowed(db: &SqlitePool, project: i64) -> Vec<Ticket> {
    select(db, project).await
}

/// A list with a limit: the ticket that was written last.
#[cached(skip(db), only = ["tickets", "tickets_of:{project}"])]
async fn latest(db: &SqlitePool, project: i64) -> Vec<Ticket> {
    select(db, project).await.into_iter().max_by_key(|ticket| ticket.version).into_iter().collect()
}

#[derive(Debug, Clone, Copy)]
enum List {
    Whole,
    NotNarrowed,
    Latest,
}

impl List {
    async fn cached(self, db: &SqlitePool, project: i64) -> Vec<Ticket> {
        match self {
            Self::Whole => whole(db, project).await,
            Self::NotNarrowed => not_narrowed(db, project).await,
            Self::Latest => latest(db, project).await,
        }
    }

    async fn uncached(self, db: &SqlitePool, project: i64) -> Vec<Ticket> {
        match self {
            Self::Whole => whole::uncached(db, project).await,
            Self::NotNarrowed => not_narrowed::uncached(db, project).await,
            Self::Latest => latest::uncached(db, project).await,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Change {
    /// An insert or a move.
    Put,
    Edit,
    Delete,
}

impl Change {
    async fn apply(self, db: impl SqliteExecutor<'_>, row: Ticket) {
        let statement = match self {
            Self::Put => "replace into tickets values ($1, $2, $3)",
            Self::Edit => "update tickets set version = $3 where id = $1",
            Self::Delete => "delete from tickets where id = $1",
        };
        sqlx::query(statement).bind(row.id).bind(row.project).bind(row.version).execute(db).await.unwrap();
    }
}

#[invalidates(tags = ["ticket:{row.id}", "tickets_of:{row.project}"])]
async fn put(db: &SqlitePool, row: Ticket) {
    Change::Put.apply(db, row).await;
}

#[invalidates(tags = ["ticket:{row.id}"])]
async fn change_row(db: &SqlitePool, change: Change, row: Ticket) {
    change.apply(db, row).await;
}

#[invalidates(tags = ["ticket:{row.id}", "tickets_of:{row.project}"], at = commit(tx))]
async fn put_in(tx: &mut Tx<'_>, row: Ticket) {
    Change::Put.apply(&mut **tx, row).await;
}

#[invalidates(tags = ["ticket:{row.id}"], at = commit(tx))]
async fn change_row_in(tx: &mut Tx<'_>, change: Change, row: Ticket) {
    change.apply(&mut **tx, row).await;
}

#[invalidates(tags = ["ticket:{row.id}", "tickets_of:{old}", "tickets_of:{row.project}"])]
async fn change_with_both_parents(db: &SqlitePool, change: Change, row: Ticket, old: i64) {
    change.apply(db, row).await;
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Writer {
    Attribute,
    AttributeInTransaction,
    TagsOfTransaction,
    /// It calls `invalidates_entity`, which invalidates all lists.
    EntityOfTransaction,
    /// The rule for a list with a limit.
    BothParents,
    /// A mistake of the program: an insert invalidates only its row.
    OnlyTheRow,
}

impl Writer {
    async fn write(self, db: &SqlitePool, change: Change, row: Ticket) {
        match self {
            Self::Attribute if change == Change::Put => put(db, row).await,
            Self::Attribute | Self::OnlyTheRow => change_row(db, change, row).await,
            Self::BothParents => {
                let query = sqlx::query_scalar("select project from tickets where id = $1").bind(row.id);
                let old = query.fetch_optional(db).await.unwrap().unwrap_or(row.project);
                let project = if change == Change::Put { row.project } else { old };
                change_with_both_parents(db, change, Ticket { project, ..row }, old).await;
            }
            Self::AttributeInTransaction | Self::TagsOfTransaction | Self::EntityOfTransaction => {
                let mut tx = DbCache::new(cache(), "tracker").begin(db).await.unwrap();
                self.write_in(&mut tx, change, row).await;
                tx.commit().await.unwrap();
            }
        }
    }

    async fn write_in(self, tx: &mut Tx<'_>, change: Change, row: Ticket) {
        match self {
            Self::AttributeInTransaction if change == Change::Put => put_in(tx, row).await,
            Self::AttributeInTransaction => change_row_in(tx, change, row).await,
            Self::EntityOfTransaction => {
                change.apply(&mut **tx, row).await;
                tx.invalidates_entity::<Ticket>(row.id);
            }
            _ => {
                change.apply(&mut **tx, row).await;
                tx.invalidates_tag(Ticket::entity_tag(&row.id));
                if change == Change::Put {
                    tx.invalidates_tag(Tag::entity("tickets_of", row.project));
                }
            }
        }
    }
}

/// The nodes need a source, but these functions read their pool.
struct NoSource;

impl Source for NoSource {
    fn query(self: Arc<Self>, _: u64) -> BoxFuture<'static, Seen> {
        Box::pin(async { Seen::Nothing })
    }

    fn bypasses(&self, _: u64) -> bool {
        false
    }
}

#[derive(Debug)]
struct Counts {
    /// How often a list differed from its last answer, including the first answer.
    changes: u64,
    /// The loads of all nodes.
    loads: u64,
}

async fn database() -> SqlitePool {
    let db = SqlitePoolOptions::new().max_connections(1).connect("sqlite::memory:").await.unwrap();
    let table = "create table tickets (id integer primary key, project integer, version integer)";
    sqlx::query(table).execute(&db).await.unwrap();
    db
}

/// Ends at the first wrong answer.
fn play(seed: u64, place: Place, list: List, writer: Writer) -> Result<Counts, String> {
    let _tokio = TOKIO.enter();
    let db = block_on(database());
    let nodes = Nodes::new(place, HydraCache::local(), HydraCache::local(), &(Arc::new(NoSource) as _));
    let mut runtimes: Vec<&Runtime> = vec![&nodes.near];
    if !place.has_one_node() {
        runtimes.push(&nodes.far);
    }
    let mut random = Rng::with_seed(seed);
    let mut last = HashMap::new();
    let mut changes = 0;
    for version in 0..STEPS {
        let row = Ticket { id: random.i64(0..IDS), project: random.i64(0..PROJECTS), version };
        let change = random.choice([Change::Put, Change::Put, Change::Edit, Change::Delete]).unwrap();
        random.shuffle(&mut runtimes);
        block_on(runtimes[0].scope(writer.write(&db, change, row)));
        random.shuffle(&mut runtimes);
        let right: Vec<_> = (0..PROJECTS).map(|project| block_on(list.uncached(&db, project))).collect();
        for runtime in &runtimes {
            nodes.deliver();
            for (project, right) in (0..).zip(&right) {
                let got = block_on(runtime.scope(list.cached(&db, project)));
                if got != *right {
                    return Err(format!("seed {seed}, after {change:?} of {row:?}: {got:?}, not {right:?}"));
                }
                let before = last.insert(project, got);
                changes += u64::from(before.as_ref() != Some(right));
            }
        }
    }
    let loads = runtimes.iter().map(|runtime| runtime.sync_scope(loads_of_lists)).sum();
    Ok(Counts { changes, loads })
}

fn loads_of_lists() -> u64 {
    whole::stats().loads + not_narrowed::stats().loads + latest::stats().loads
}

fn places() -> impl Iterator<Item = Place> {
    [Place::Memory, Place::Bus].into_iter().chain(redis().map(|_| Place::Redis))
}

#[test]
fn a_list_of_one_parent_is_never_stale_and_loads_only_when_it_has_changed() {
    let count = std::env::var("HYDRACACHE_LIST_HISTORIES").map_or(1, |count| count.parse().unwrap());
    let writers = [Writer::Attribute, Writer::AttributeInTransaction, Writer::TagsOfTransaction];
    for place in places() {
        // A bus shares no values, so each of its two nodes loads a list that has changed.
        let loads_for_each_change = if place == Place::Bus { 2 } else { 1 };
        for (seed, writer) in (0..).zip(writers.repeat(count)) {
            let case = format!("{place:?}, {writer:?}, seed {seed}");
            let counts = play(seed, place, List::Whole, writer).expect(&case);
            assert_eq!(counts.loads, loads_for_each_change * counts.changes, "{case}");
        }
    }
}

#[test]
fn each_write_reloads_all_lists_with_a_tenant_field_alone_or_with_invalidates_entity() {
    let reads = u64::try_from(STEPS * PROJECTS).unwrap();
    for (list, writer) in [(List::NotNarrowed, Writer::Attribute), (List::Whole, Writer::EntityOfTransaction)]
    {
        let counts = play(0, Place::Memory, list, writer).unwrap();
        assert!(counts.loads == reads && 3 * counts.changes < reads, "{list:?}, {writer:?}: {counts:?}");
    }
}

#[test]
fn a_list_with_a_limit_needs_the_tags_of_both_parents_from_each_write() {
    assert!(play(0, Place::Memory, List::Latest, Writer::Attribute).is_err());
    for place in places() {
        play(0, place, List::Latest, Writer::BothParents).unwrap();
    }
}

#[test]
fn an_insert_without_the_tag_of_the_list_is_noticed() {
    assert!(play(0, Place::Memory, List::Whole, Writer::OnlyTheRow).is_err());
}
