//! Random histories of bulk functions that return a list, compared with the program without a cache.
//!
//! A post has no comment, one or several, and calls repeat ids. `HYDRACACHE_BULK_HISTORIES` sets the number
//! of histories for each place.

use std::sync::{Arc, Mutex};

use futures_util::future::{BoxFuture, join_all};
use hydracache::{HydraCache, Runtime, cached, invalidates};

use crate::entrances::{Seen, Source};
use crate::places::{Nodes, Place, TOKIO};
use crate::support::{HUNG, pause};

const POSTS: u8 = 5;
const STEPS: u32 = 40;

/// A post, and the number of the comment.
type Comment = (u8, u32);

/// In the order of their insertion, which is not that of the posts.
type Table = Mutex<Vec<Comment>>;

/// The nodes need a source for the entrances of the other tests.
struct Unused;

impl Source for Unused {
    fn query(self: Arc<Self>, _: u64) -> BoxFuture<'static, Seen> {
        unreachable!("these histories call no entrance")
    }

    fn bypasses(&self, _: u64) -> bool {
        false
    }
}

fn select(table: &Table, posts: &[u8]) -> Vec<Comment> {
    table.lock().unwrap().iter().filter(|(post, _)| posts.contains(post)).copied().collect()
}

#[cached(bulk = posts, by = |row| row.0, skip(table), tags = ["comments:{posts}"])]
async fn awaited(table: &Table, posts: &[u8]) -> Vec<Comment> {
    pause(1).await;
    select(table, posts)
}

#[cached(bulk = posts, by = |row| row.0, skip(table), tags = ["comments:{posts}"], none = "cache")]
fn blocking(table: &Table, posts: &[u8]) -> Vec<Comment> {
    select(table, posts)
}

#[cached(bulk = posts, batch, by = |row| row.0, skip(table), tags = ["comments:{posts}"])]
async fn merged(table: &Table, posts: &[u8]) -> Vec<Comment> {
    pause(1).await;
    select(table, posts)
}

#[cached(skip(table))]
fn page(table: &Table, posts: &[u8]) -> Vec<Comment> {
    blocking(table, posts)
}

#[invalidates(tags = ["comments:{post}"])]
fn insert(table: &Table, post: u8, number: u32) {
    table.lock().unwrap().push((post, number));
}

#[invalidates(tags = ["comments:{post}"])]
fn delete(table: &Table, post: u8) {
    table.lock().unwrap().retain(|row| row.0 != post);
}

async fn read(table: &Table, way: u8, posts: &[u8]) -> Vec<Comment> {
    match way {
        0 => awaited(table, posts).await,
        1 => blocking(table, posts),
        2 => page(table, posts),
        _ => merged(table, posts).await,
    }
}

/// Cached rows come in the order of their keys, so only the order within a post is compared.
fn by_post(mut rows: Vec<Comment>) -> Vec<Comment> {
    rows.sort_by_key(|row| row.0);
    rows
}

/// Makes up to three calls at once.
async fn compare_calls(table: &Table, random: &mut fastrand::Rng, context: &str) {
    let mut calls = Vec::new();
    for _ in 0..random.u8(1..=3) {
        let posts: Vec<u8> = (0..random.u8(1..=4)).map(|_| random.u8(..POSTS)).collect();
        calls.push((random.u8(..5), posts));
    }
    let answers = join_all(calls.iter().map(|(way, posts)| read(table, *way, posts))).await;
    for ((way, posts), answer) in calls.iter().zip(answers) {
        assert_eq!(by_post(answer), by_post(select(table, posts)), "{context}: way {way}, posts {posts:?}");
    }
}

fn play(place: Place, seed: u64) {
    let mut random = fastrand::Rng::with_seed(seed);
    let cache =
        || if place == Place::Tier { HydraCache::local().tier_timeout(HUNG) } else { HydraCache::local() };
    let nodes = Nodes::new(place, cache(), cache(), &(Arc::new(Unused) as _));
    let table = Table::default();
    for step in 0..STEPS {
        let node: &Runtime = if random.bool() { &nodes.near } else { &nodes.far };
        let post = random.u8(..POSTS);
        let context = format!("{place:?}, seed {seed}, step {step}");
        match random.u8(..10) {
            0..3 => node.sync_scope(|| insert(&table, post, step)),
            3 => node.sync_scope(|| delete(&table, post)),
            _ => TOKIO.block_on(node.scope(compare_calls(&table, &mut random, &context))),
        }
        nodes.deliver();
    }
}

#[test]
fn bulk_lists_have_the_rows_of_the_program_without_a_cache() {
    let histories = std::env::var("HYDRACACHE_BULK_HISTORIES").map_or(12, |count| count.parse().unwrap());
    for place in Place::all().filter(|place| *place != Place::Sized) {
        for seed in 0..histories {
            play(place, seed);
        }
    }
}
