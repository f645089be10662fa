//! Seeded random histories of entities: inserts, updates, moves between lists and deletes, in each place.
//!
//! In a round, one or two writes race with reads. When the writes have arrived, each node must
//! answer as the program without a cache does.

#![allow(clippy::clone_on_copy, reason = "`#[cache_put]` clones its value")]

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex};

use fastrand::Rng;
use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, join, join_all};
use hydracache::{HydraCache, HydraCacheEntity, Runtime, cache_put, cached, entity_tags, invalidates};
use serde::{Deserialize, Serialize};

use crate::entrances::{Seen, Source};
use crate::places::{Nodes, Place, TOKIO};
use crate::support::{HUNG, block_on, cache, pause};

/// So few that lists are often empty.
const IDS: u64 = 4;
const TEAMS: u64 = 3;
const ROUNDS: u64 = 15;

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "player", collection = "players")]
struct Player {
    #[hydracache(id)]
    id: u64,
    /// It also decides the team.
    state: u64,
}

impl Player {
    fn team(self) -> u64 {
        self.state % TEAMS
    }
}

/// A second type of the entity, without a collection. It has the id and the state.
#[derive(Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "player")]
struct Card(#[hydracache(id)] u64, u64);

/// A third type, with another collection.
#[derive(Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "player", collection = "athletes")]
struct Athlete(#[hydracache(id)] u64, u64);

/// An entity without a collection. Each player has one.
#[derive(Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "licence")]
struct Licence(#[hydracache(id)] u64, Player);

/// Shows a player, whose writes do not name it.
#[derive(Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "shirt", collection = "shirts")]
struct Shirt {
    #[hydracache(id)]
    id: u64,
    wearer: Box<Player>,
}

/// Its read promises that the write of a new member invalidates it.
#[derive(Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "roster")]
struct Roster {
    #[hydracache(id)]
    id: u64,
    shirts: Vec<Shirt>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
struct NotFound;

/// Hides its entities from the attribute.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Page(Vec<Player>);

struct Table {
    rows: Mutex<BTreeMap<u64, Player>>,
    delays: Mutex<Rng>,
}

impl Table {
    async fn pause(&self) {
        let turns = self.delays.lock().unwrap().choice([0, 0, 1, 2, 5, 12]).unwrap();
        pause(turns).await;
    }

    async fn set(&self, id: u64, new: Option<Player>) {
        self.pause().await;
        match new {
            Some(new) => self.rows.lock().unwrap().insert(id, new),
            None => self.rows.lock().unwrap().remove(&id),
        };
        self.pause().await;
    }
}

impl Source for Table {
    fn query(self: Arc<Self>, id: u64) -> BoxFuture<'static, Seen> {
        let seen = self.rows.lock().unwrap().get(&id).map_or(Seen::Nothing, |row| Seen::Row(row.state));
        async move { self.pause().map(|()| seen).await }.boxed()
    }

    fn bypasses(&self, _: u64) -> bool {
        false
    }
}

async fn select(id: u64) -> Option<Player> {
    let source = Runtime::current().provided::<dyn Source>().unwrap();
    if let Seen::Row(state) = source.query(id).await { Some(Player { id, state }) } else { None }
}

async fn select_team(team: u64) -> Vec<Player> {
    join_all((0..IDS).map(select)).await.into_iter().flatten().filter(|row| row.team() == team).collect()
}

#[cached(name = "players.one", loader)]
async fn player(id: u64) -> Option<Player> {
    select(id).await
}

#[cached(tags = ["player:{id}"])]
async fn tagged_player(id: u64) -> Option<Player> {
    select(id).await
}

#[cached(bulk = ids, none = "cache")]
async fn players(ids: &[u64]) -> HashMap<u64, Player> {
    join_all(ids.iter().copied().map(select)).await.into_iter().flatten().map(|row| (row.id, row)).collect()
}

#[cached]
async fn licence(id: u64) -> Option<Licence> {
    select(id).await.map(|row| Licence(id, row))
}

#[cached(name = "players.list", loader)]
async fn list(team: u64) -> Vec<Player> {
    select_team(team).await
}

#[cached(tags = ["players"])]
async fn list_of_collection(team: u64) -> Vec<Player> {
    select_team(team).await
}

#[cached(only = ["squad:{team}"])]
async fn narrow_list(team: u64) -> Vec<Player> {
    select_team(team).await
}

#[cached(tags = |page| entity_tags(&page.0))]
async fn page(team: u64) -> Page {
    Page(select_team(team).await)
}

#[cached]
async fn licences(team: u64) -> Vec<Licence> {
    select_team(team).await.into_iter().map(|row| Licence(row.id, row)).collect()
}

#[cached(tags = ["players"])]
async fn required(id: u64) -> Result<Player, NotFound> {
    select(id).await.ok_or(NotFound)
}

#[cached(tags = ["players"], errors = "1m")]
async fn remembered(id: u64) -> Result<Player, NotFound> {
    select(id).await.ok_or(NotFound)
}

#[cached(tags = ["players"], when = id.is_multiple_of(2))]
async fn often_bypassed(id: u64) -> Result<Player, NotFound> {
    select(id).await.ok_or(NotFound)
}

#[cached(tags = ["player:{id}"], errors = "1m")]
async fn remembered_by_id(id: u64) -> Result<Player, NotFound> {
    select(id).await.ok_or(NotFound)
}

#[cached(tags = ["player:{id}"], ttl = "1h", stale_on_error = "1h")]
async fn athlete(id: u64) -> Result<Athlete, NotFound> {
    select(id).await.map(|row| Athlete(id, row.state)).ok_or(NotFound)
}

#[cached(tags = ["player:{id}"])]
async fn card(id: u64) -> Option<Card> {
    select(id).await.map(|row| Card(id, row.state))
}

#[cached(tags = ["players"])]
async fn cards(team: u64) -> Vec<Card> {
    select_team(team).await.into_iter().map(|row| Card(row.id, row.state)).collect()
}

/// Depends on its row only through another function. `#[cache_put]` stores it too.
#[cached]
async fn copy(id: u64) -> Option<(u64, u64)> {
    tagged_player(id).await.map(|row| (row.id, row.state))
}

#[cached(name = "players.any", tags = ["player:*"], loader)]
async fn any_row(team: u64) -> Page {
    Page(select_team(team).await)
}

/// No type has the name `licensee`.
#[cached(name = "players.underived", tags = |_| ["licensee:*"], loader)]
async fn underived(team: u64) -> Page {
    Page(select_team(team).await)
}

fn shirt_of(row: Player) -> Shirt {
    Shirt { id: row.id, wearer: Box::new(row) }
}

/// An error is not cached, so the inner row is all that can end a value.
#[cached(name = "players.shirt", loader)]
async fn shirt(id: u64) -> Result<Shirt, NotFound> {
    select(id).await.map(shirt_of).ok_or(NotFound)
}

#[cached(name = "players.roster", only = ["roster:{id}"], loader)]
async fn roster(id: u64) -> Roster {
    Roster { id, shirts: select_team(id).await.into_iter().map(shirt_of).collect() }
}

/// Has no tags and no entities of its own.
#[cached(name = "players.caller", loader)]
async fn caller(query: usize, key: u64) -> Vec<(u64, u64)> {
    (QUERIES[query].cached)(key).await.iter().map(|row| (row.id, row.state)).collect()
}

type Rows = fn(u64) -> BoxFuture<'static, Vec<Player>>;

struct Query {
    name: &'static str,
    cached: Rows,
    uncached: Rows,
}

const fn by_id(name: &'static str, cached: Rows) -> Query {
    Query { name, cached, uncached: |id| select(id).map(Vec::from_iter).boxed() }
}

const fn by_team(name: &'static str, cached: Rows) -> Query {
    Query { name, cached, uncached: |team| select_team(team).boxed() }
}

fn holders(licences: impl IntoIterator<Item = Licence>) -> Vec<Player> {
    licences.into_iter().map(|licence| licence.1).collect()
}

fn wearers(shirts: impl IntoIterator<Item = Shirt>) -> Vec<Player> {
    shirts.into_iter().map(|shirt| *shirt.wearer).collect()
}

fn players_of(rows: impl IntoIterator<Item = (u64, u64)>) -> Vec<Player> {
    rows.into_iter().map(|(id, state)| Player { id, state }).collect()
}

fn pictured(cards: impl IntoIterator<Item = Card>) -> Vec<Player> {
    players_of(cards.into_iter().map(|card| (card.0, card.1)))
}

static QUERIES: [Query; 21] = [
    by_id("player", |id| player(id).map(Vec::from_iter).boxed()),
    by_id("tagged_player", |id| tagged_player(id).map(Vec::from_iter).boxed()),
    by_id("players", |id| async move { Vec::from_iter(players(&[id, id + 1]).await.remove(&id)) }.boxed()),
    by_id("licence", |id| licence(id).map(holders).boxed()),
    by_team("list", |team| list(team).boxed()),
    by_team("list_of_collection", |team| list_of_collection(team).boxed()),
    by_team("narrow_list", |team| narrow_list(team).boxed()),
    by_team("page", |team| page(team).map(|page| page.0).boxed()),
    by_team("licences", |team| licences(team).map(holders).boxed()),
    by_id("required", |id| required(id).map(Vec::from_iter).boxed()),
    by_id("remembered", |id| remembered(id).map(Vec::from_iter).boxed()),
    by_id("often_bypassed", |id| often_bypassed(id).map(Vec::from_iter).boxed()),
    by_id("copy", |id| copy(id).map(players_of).boxed()),
    by_team("any_row", |team| any_row(team).map(|page| page.0).boxed()),
    by_team("underived", |team| underived(team).map(|page| page.0).boxed()),
    by_id("shirt", |id| shirt(id).map(wearers).boxed()),
    by_team("roster", |team| roster(team).map(|roster| wearers(roster.shirts)).boxed()),
    by_id("remembered_by_id", |id| remembered_by_id(id).map(Vec::from_iter).boxed()),
    by_id("athlete", |id| athlete(id).map(|found| players_of(found.map(|row| (row.0, row.1)))).boxed()),
    by_id("card", |id| card(id).map(pictured).boxed()),
    by_team("cards", |team| cards(team).map(pictured).boxed()),
];

#[invalidates(tags = ["player:{new.id}", "licence:{new.id}", "licensee:{new.id}", "squad:{team}", "roster:{team}"])]
async fn upsert(table: &Table, new: Player, team: u64) {
    table.set(new.id, Some(new)).await;
}

#[invalidates(tags = ["player:{new.id}", "licence:{new.id}", "licensee:{new.id}", "squad:{team}", "roster:{team}"])]
#[cache_put(player(new.id) = Some(new))]
#[cache_put(copy(new.id) = Some((new.id, new.state)))]
async fn save(table: &Table, new: Player, team: u64) {
    table.set(new.id, Some(new)).await;
    // As a write that renders its result does.
    tagged_player(new.id).await;
}

#[cache_put(tagged_player(new.id) = Some(new))]
#[invalidates(tags = ["player:{new.id}"])]
#[cache_put(licence(new.id) = Some(Licence(new.id, new)))]
#[invalidates(tags = ["licence:{new.id}", "licensee:{new.id}", "squad:{team}", "roster:{team}"])]
async fn save_twice(table: &Table, new: Player, team: u64) {
    table.set(new.id, Some(new)).await;
}

#[invalidates(tags = ["players", "licence:{new.id}", "licensee:{new.id}", "roster:{new.team()}"])]
async fn import(table: &Table, new: Player) {
    table.set(new.id, Some(new)).await;
}

#[invalidates(tags = ["athletes", "licence:{new.id}", "licensee:{new.id}", "roster:{new.team()}"])]
async fn import_athletes(table: &Table, new: Player) {
    table.set(new.id, Some(new)).await;
}

#[invalidates(tags = ["player:*", "licence:{new.id}", "licensee:*", "roster:{new.team()}"])]
async fn import_any(table: &Table, new: Player) {
    table.set(new.id, Some(new)).await;
}

#[cache_put(player(id) = None)]
#[invalidates(tags = ["player:{id}", "licence:{id}", "licensee:{id}"])]
async fn delete(table: &Table, id: u64) {
    table.set(id, None).await;
}

#[derive(Debug, Clone, Copy)]
enum Write {
    Upsert,
    Save,
    SaveTwice,
    Import,
    ImportAthletes,
    ImportAny,
    Delete,
    DeleteManually,
    /// A mistake of the program: it does not name the narrow list that the row enters.
    WithoutTheTeam,
}

const WRITES: [Write; 8] = [
    Write::Upsert,
    Write::Save,
    Write::SaveTwice,
    Write::Import,
    Write::ImportAthletes,
    Write::ImportAny,
    Write::Delete,
    Write::DeleteManually,
];

impl Write {
    async fn run(self, table: &Table, new: Player) {
        match self {
            Self::Upsert => upsert(table, new, new.team()).await,
            Self::Save => save(table, new, new.team()).await,
            Self::SaveTwice => save_twice(table, new, new.team()).await,
            Self::Import => import(table, new).await,
            Self::ImportAthletes => import_athletes(table, new).await,
            Self::ImportAny => import_any(table, new).await,
            Self::Delete => delete(table, new.id).await,
            Self::DeleteManually => {
                table.set(new.id, None).await;
                for entity in ["player", "licence", "licensee"] {
                    cache().invalidate_tag(format!("{entity}:{}", new.id)).await.unwrap();
                }
            }
            Self::WithoutTheTeam => upsert(table, new, TEAMS).await,
        }
    }
}

async fn read(query: usize, key: u64, is_nested: bool) -> Vec<Player> {
    if is_nested { players_of(caller(query, key).await) } else { (QUERIES[query].cached)(key).await }
}

struct History {
    random: Rng,
    table: Arc<Table>,
    nodes: Nodes,
    place: Place,
    /// A history has one query, so that most of its values are cached at each write.
    query: usize,
}

impl History {
    fn node(&mut self) -> Runtime {
        if self.random.bool() { &self.nodes.near } else { &self.nodes.far }.clone()
    }

    /// Returns the writes.
    fn race(&mut self, kinds: &[Write]) -> Vec<(Write, Player)> {
        let (table, mut written, mut writes, mut reads) = (self.table.clone(), vec![], vec![], vec![]);
        for _ in 0..self.random.u8(1..=2) {
            let new = Player { id: self.random.u64(..IDS), state: self.random.u64(..1_000) };
            let kind = *self.random.choice(kinds).unwrap();
            written.push((kind, new));
            writes.push(self.node().scope(kind.run(&table, new).boxed()));
        }
        for _ in 0..self.random.u8(..4) {
            let call = read(self.query, self.random.u64(..IDS), self.random.bool()).boxed();
            // A real owner first applies the invalidations that the asking node has applied. This one does
            // not.
            let node = if self.place == Place::Owner { self.nodes.far.clone() } else { self.node() };
            reads.push(node.scope(table.pause().then(|()| call)));
        }
        block_on(join(join_all(writes), join_all(reads)));
        self.nodes.deliver();
        // Redis reports only the names that a process has read, and a bypassed call reads none. So its caller
        // is promised to be fresh after one lease or a `catch_up`, not after a report.
        if self.place == Place::Redis && QUERIES[self.query].name == "often_bypassed" {
            for node in [&self.nodes.near, &self.nodes.far] {
                block_on(node.catch_up()).unwrap();
            }
        }
        written
    }

    fn compare(&mut self, key: u64) -> Result<(), String> {
        let (node, is_nested) = (self.node(), self.random.bool());
        let got = block_on(node.scope(read(self.query, key, is_nested)));
        let right = block_on(node.scope((QUERIES[self.query].uncached)(key)));
        if got == right {
            Ok(())
        } else {
            Err(format!("key {key} (nested: {is_nested}) is {got:?}, not {right:?}"))
        }
    }
}

fn nodes_in(place: Place, table: &Arc<Table>) -> Nodes {
    let cache =
        || if place == Place::Tier { HydraCache::local().tier_timeout(HUNG) } else { HydraCache::local() };
    Nodes::new(place, cache(), cache(), &(table.clone() as _))
}

/// Ends at the first wrong answer.
fn play(seed: usize, place: Place, kinds: &[Write]) -> Result<(), String> {
    let (mut random, query) = (Rng::with_seed(seed as u64), seed % QUERIES.len());
    let table = Arc::new(Table { rows: Mutex::default(), delays: random.fork().into() });
    let nodes = nodes_in(place, &table);
    let (mut history, _tokio) = (History { random, table, nodes, place, query }, TOKIO.enter());
    for round in 0..ROUNDS {
        let written = history.race(kinds);
        (0..IDS).chain(0..IDS).try_for_each(|key| history.compare(key)).map_err(|wrong| {
            format!(
                "{place:?}, `{}`, seed {seed}, round {round}: {wrong}, after {written:?}",
                QUERIES[query].name
            )
        })?;
    }
    Ok(())
}

#[test]
fn cached_entities_are_those_of_the_program_without_a_cache() {
    let count =
        std::env::var("HYDRACACHE_ENTITY_HISTORIES").map_or(QUERIES.len(), |count| count.parse().unwrap());
    let places = crate::writers::places().flat_map(|place| std::iter::repeat_n(place, count));
    let failures: Vec<_> =
        places.enumerate().filter_map(|(seed, place)| play(seed, place, &WRITES).err()).collect();
    assert!(failures.is_empty(), "{} histories fail:\n{}", failures.len(), failures.join("\n"));
}

/// The reader has never seen the tag of the new row, so Redis does not report that tag to it.
#[test]
fn an_insert_on_another_node_invalidates_the_caller_of_an_error_without_tags() {
    let query = QUERIES.iter().position(|query| query.name == "shirt").unwrap();
    let new = Player { id: 1, state: 7 };
    for place in crate::writers::places() {
        let table = Arc::new(Table { rows: Mutex::default(), delays: Rng::with_seed(0).into() });
        let nodes = nodes_in(place, &table);
        let _tokio = TOKIO.enter();
        let read = || block_on(nodes.near.scope(read(query, new.id, true)));
        assert_eq!(read(), []);
        block_on(nodes.far.scope(Write::Upsert.run(&table, new)));
        nodes.deliver();
        assert_eq!(read(), [new], "{place:?}");
    }
}

#[test]
fn a_forgotten_tag_is_noticed() {
    let seed = QUERIES.iter().position(|query| query.name == "narrow_list").unwrap();
    assert!(play(seed, Place::Memory, &[Write::WithoutTheTeam]).is_err());
}
