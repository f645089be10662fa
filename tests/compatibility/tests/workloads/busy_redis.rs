//! Eight replicas read values with many rows from Redis, while unrelated writes go on.

use hydracache::{HydraCacheEntity, Runtime, cached, invalidates};
use serde::{Deserialize, Serialize};

use crate::entities::slow_query;
use crate::meter::{Figures, Meter};
use crate::replicas::Replicas;

const REPLICAS: usize = 8;
const PLAYLISTS: u64 = 5;

#[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "track", collection = "tracks")]
struct Track {
    #[hydracache(id)]
    id: u64,
    revision: u64,
}

#[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "playlist")]
struct Playlist {
    #[hydracache(id)]
    id: u64,
    tracks: Vec<Track>,
}

struct Database {
    meter: Meter,
    /// The process that makes the unrelated writes.
    writer: Runtime,
    revision: u64,
}

impl Database {
    async fn tracks(&self, playlist: u64) -> Vec<Track> {
        let positions = slow_query(&self.meter, &self.writer).await;
        positions.map(|position| Track { id: 100 * playlist + position, revision: self.revision }).collect()
    }
}

#[cached(skip(database), tags = ["playlist:{id}"], ttl = "1h")]
async fn tracks_of(database: &Database, id: u64) -> Vec<Track> {
    database.tracks(id).await
}

#[cached(skip(database), tags = ["playlist:{id}"], ttl = "1h")]
async fn playlist(database: &Database, id: u64) -> Playlist {
    Playlist { id, tracks: database.tracks(id).await }
}

#[invalidates(tags = ["playlist:{id}"])]
async fn edit_playlist(id: u64) {}

pub(crate) fn lists() -> Figures {
    read_edit_read(async |database, id| tracks_of(database, id).await)
}

pub(crate) fn inner_rows() -> Figures {
    read_edit_read(async |database, id| playlist(database, id).await.tracks)
}

/// Each replica reads each playlist twice, both before and after an edit.
#[tokio::main(flavor = "current_thread")]
async fn read_edit_read(read: impl AsyncFn(&Database, u64) -> Vec<Track>) -> Figures {
    let mut replicas = Replicas::on_redis(REPLICAS + 1).await;
    let writer = replicas.runtimes.pop().unwrap();
    let mut database = Database { meter: Meter::default(), writer, revision: 0 };
    for id in (0..PLAYLISTS).chain(0..PLAYLISTS) {
        database.revision += 1;
        replicas.write(0, edit_playlist(id)).await;
        for request in 0..2 * REPLICAS {
            let tracks = replicas.read(request, read(&database, id)).await;
            database.meter.compare(tracks[0].revision, database.revision);
        }
    }
    let traffic = ("Redis traffic, kB", replicas.server.as_ref().unwrap().traffic_bytes() / 1_000);
    [replicas.figures(&database.meter), vec![traffic]].concat()
}
