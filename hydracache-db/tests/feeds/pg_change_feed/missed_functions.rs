//! The problems about functions that no trigger reaches.

use hydracache::prelude::*;
use hydracache_db::outbox::{self, FollowerHandle};
use hydracache_db::postgres;
use sqlx::PgPool;

use crate::pg_change_feed::{run, servers};

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "track", collection = "tracks", table = "tracks", tags = ["album:{album_id}"])]
struct Track {
    #[hydracache(id)]
    id: i32,
    album_id: i32,
}

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "album", collection = "albums", table = "albums")]
struct Album {
    #[hydracache(id)]
    id: i32,
}

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "album", collection = "albums")]
struct WholeAlbum {
    #[hydracache(id)]
    id: i32,
    tracks: Vec<Track>,
}

#[cached(only = ["album:{id}"])]
fn whole_album(id: i32) -> WholeAlbum {
    WholeAlbum { id, tracks: Vec::new() }
}

#[cached(tags = ["album:{album}"])]
fn album_length(album: i32) -> u32 {
    1
}

#[cached(only = ["album:{album}"])]
#[allow(clippy::unnecessary_wraps, reason = "it stands for a lookup")]
fn last_track(album: i32) -> Option<Track> {
    Some(Track { id: 1, album_id: album })
}

#[cached]
fn track_count() -> u32 {
    1
}

#[cached(only = ["album:{album}"])]
fn page_of_tracks(album: i32) -> (Vec<Track>,) {
    (Vec::new(),)
}

/// The feed reaches these functions, or they do not depend on tracks.
mod right {
    use super::*;

    #[cached(only = ["album:{album}"])]
    pub(super) fn of_album(album: i32) -> Vec<Track> {
        vec![Track { id: 1, album_id: album }]
    }

    #[cached(tags = ["album:{album}"])]
    pub(super) fn made_of_the_list(album: i32) -> usize {
        of_album(album).len()
    }

    #[cached(tags = ["album:{id}"])]
    pub(super) fn album(id: i32) -> Album {
        Album { id }
    }

    #[cached(tags = ["album:{album}:reviews"])]
    pub(super) fn reviews(album: i32) -> u32 {
        1
    }

    #[cached(only = [], tags = ["album:{album}"])]
    pub(super) fn by_position(album: i32, position: i32) -> Track {
        Track { id: position, album_id: album }
    }

    #[cached(tags = ["tracks"])]
    pub(super) fn with_collection() -> u32 {
        1
    }

    #[cached(tags = ["track:*"])]
    pub(super) fn with_any_row() -> u32 {
        1
    }

    #[cached(tags = |_| ["tracks"])]
    pub(super) fn with_closure() -> u32 {
        1
    }
}

#[invalidates(tags = ["track:{id}"], all(right::made_of_the_list))]
#[invalidates(
    all(track_count),
    all(right::with_collection),
    all(right::with_any_row),
    all(right::with_closure)
)]
fn add_track(id: i32) {}

struct Program {
    pool: PgPool,
    runtime: Runtime,
    feed: FollowerHandle,
}

impl Program {
    async fn start() -> Option<Self> {
        let pool = PgPool::connect(&servers::postgres().await?).await.unwrap();
        outbox::migrate(&pool).await.unwrap();
        run(&pool, "create table tracks (id int, album_id int); create table albums (id int)").await;
        let runtime = Runtime::builder().cache(HydraCache::local()).build().unwrap();
        let feed = postgres::change_feed(pool.clone()).apply_to_cache(runtime.default_cache());
        let feed = runtime.scope(feed.start()).await.unwrap();
        Some(Self { pool, runtime, feed })
    }

    /// Installs triggers as a migration tool does, and calls each function. Returns the problems.
    async fn migrate(&self, triggers: postgres::Triggers) -> Vec<String> {
        run(&self.pool, &triggers.to_string()).await;
        self.feed.caught_up().await.unwrap();
        self.runtime.sync_scope(|| {
            add_track(1);
            _ = (album_length(1), last_track(1), track_count(), whole_album(1), page_of_tracks(1));
            _ = (right::made_of_the_list(1), right::album(1), right::reviews(1), right::by_position(1, 1));
            _ = (right::with_collection(), right::with_any_row(), right::with_closure());
        });
        self.feed.caught_up().await.unwrap();
        self.runtime.problems()
    }
}

#[track_caller]
fn assert_named(problems: &[String], functions: &[&str]) {
    let is_named = |function: &&str| problems.iter().any(|text| text.contains(&format!("::{function}` (")));
    assert!(problems.len() == functions.len() && functions.iter().all(is_named), "{problems:#?}");
}

#[tokio::test]
async fn a_missed_function_is_named_with_its_cure_until_the_triggers_reach_it() {
    let Some(program) = Program::start().await else { return };
    let tracks = postgres::triggers::<Track>().unwrap();
    let problems = program.migrate(tracks.clone()).await;
    assert_named(&problems, &["album_length", "last_track", "page_of_tracks", "track_count", "whole_album"]);
    let text = problems.concat();
    assert!(text.contains(r#"`triggers::<Track>()?.with_tag("album:{album_id}")?`"#), "{text}");
    assert!(text.contains("`all(track_count)`") && text.contains("declare `track:*`"), "{text}");

    let problems = program.migrate(tracks.with_tag("album:{album_id}").unwrap()).await;
    assert_named(&problems, &["track_count"]);
}

#[tokio::test]
async fn a_tag_that_another_table_reports_is_named_only_for_a_value_with_rows() {
    let Some(program) = Program::start().await else { return };
    assert_named(&program.migrate(postgres::triggers::<Album>().unwrap()).await, &[]);
    assert_named(
        &program.migrate(postgres::triggers::<Track>().unwrap()).await,
        &["last_track", "page_of_tracks", "track_count", "whole_album"],
    );
}
