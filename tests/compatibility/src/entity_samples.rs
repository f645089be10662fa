//! Writes samples of the records since `d62a13fe`, which have the tags of their entities and the terms of
//! their attributes.

use std::path::Path;

use anyhow::Result;
use hydracache::{HydraCache, HydraCacheEntity, cached};
use serde::{Deserialize, Serialize};

use crate::samples::write_records;
use crate::shared_samples::redis_records;
use crate::tier_samples::{remove_gitignore, runtime, sample_on_disk};

#[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "pilot", collection = "pilots", tags = ["base:{base}"])]
struct Pilot {
    #[hydracache(id)]
    id: u8,
    base: u8,
    source: char,
}

/// It has no collection.
#[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "plane")]
struct Plane {
    #[hydracache(id)]
    id: u8,
    source: char,
}

#[cached(name = "frozen.pilot", skip(source), when = id > 0, only = [])]
async fn pilot(source: char, id: u8) -> Pilot {
    Pilot { id, base: 1, source }
}

#[cached(name = "frozen.badge", skip(source))]
async fn badge(source: char) -> char {
    pilot(source, 1).await.source
}

/// It is absent in the samples.
#[cached(name = "frozen.recruit", skip(source), only = ["pilot:{id}"])]
async fn recruit(source: char, id: u8) -> Option<Pilot> {
    (source != 'a').then_some(Pilot { id, base: 3, source })
}

#[cached(name = "frozen.crew", skip(source), only = ["flight:{flight}"])]
async fn crew(source: char, flight: u8) -> Vec<Pilot> {
    vec![Pilot { id: 2, base: 2, source }]
}

#[cached(name = "frozen.pilots", skip(source))]
async fn pilots(source: char) -> Vec<Pilot> {
    vec![Pilot { id: 2, base: 2, source }]
}

#[cached(name = "frozen.planes", skip(source))]
async fn planes(source: char) -> Vec<Plane> {
    vec![Plane { id: 1, source }]
}

/// Calls each function. Returns the names of those whose value has this source.
pub async fn with_source(cache: &HydraCache, source: char) -> Result<Vec<&'static str>> {
    let calls = Box::pin(async {
        [
            ("badge", badge(source).await),
            ("pilot", pilot(source, 1).await.source),
            ("recruit", recruit(source, 3).await.map_or('a', |pilot| pilot.source)),
            ("crew", crew(source, 1).await[0].source),
            ("pilots", pilots(source).await[0].source),
            ("planes", planes(source).await[0].source),
        ]
    });
    let found = runtime(cache)?.scope(calls).await;
    Ok(found.into_iter().filter(|(_, of_value)| *of_value == source).map(|(name, _)| name).collect())
}

/// Writes the samples into a folder, with the source `a`.
pub async fn write(folder: &Path, redis: &str) -> Result<()> {
    let records = redis_records(redis, async |cache| with_source(cache, 'a').await.map(drop)).await?;
    write_records(&folder.join("redis_entities.txt"), records)?;
    let disk = folder.join("disk_entities");
    with_source(&sample_on_disk(&disk), 'a').await?;
    remove_gitignore(&disk)
}
