//! A narrowed list, whose query each test supplies. Only the check sees that call.

use hydracache::{HydraCacheEntity, cached};

const SCHEMA: &str = "create table bands (id integer primary key, active integer);
    create table songs (id integer primary key, band_id integer, list_id integer, plays integer);
    create table picks (list_id integer, song_id integer)";

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "song", collection = "songs")]
struct Song {
    #[hydracache(id)]
    id: i64,
}

#[cached(only = ["songs", "songs_of:{id}"])]
fn playlist(id: i64) -> Vec<Song> {
    #[cfg(not(test))]
    app::load();
    vec![Song { id }]
}
