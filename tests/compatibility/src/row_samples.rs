//! Writes samples of records with entities inside entities, and with a tag such as `cook:*`. Up to
//! `c446e556`, they lack the markers of those rows.

use std::path::Path;

use anyhow::Result;
use hydracache::{HydraCache, HydraCacheEntity, cached};
use serde::{Deserialize, Serialize};

use crate::samples::write_records;
use crate::shared_samples::redis_records;
use crate::tier_samples::runtime;

#[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "cook", collection = "cooks")]
struct Cook {
    #[hydracache(id)]
    id: u8,
    source: char,
}

#[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "dish")]
struct Dish {
    #[hydracache(id)]
    id: u8,
    cook: Cook,
}

#[cached(name = "frozen.cook", skip(source), only = [])]
async fn cook(source: char) -> Cook {
    Cook { id: 1, source }
}

#[cached(name = "frozen.dish", skip(source), only = [])]
async fn dish(source: char) -> Dish {
    Dish { id: 1, cook: Cook { id: 1, source } }
}

#[cached(name = "frozen.menu", skip(source))]
async fn menu(source: char) -> char {
    dish(source).await.cook.source
}

#[cached(name = "frozen.staff", skip(source), tags = ["cook:*"])]
async fn staff(source: char) -> char {
    source
}

#[cached(name = "frozen.rota", skip(source))]
async fn rota(source: char) -> char {
    staff(source).await
}

/// Calls each function, the callers first. Returns the names of those whose value has this source.
pub async fn with_source(cache: &HydraCache, source: char) -> Result<Vec<&'static str>> {
    let calls = Box::pin(async {
        [
            ("menu", menu(source).await),
            ("rota", rota(source).await),
            ("dish", dish(source).await.cook.source),
            ("staff", staff(source).await),
            ("cook", cook(source).await.source),
        ]
    });
    let found = runtime(cache)?.scope(calls).await;
    Ok(found.into_iter().filter(|(_, of_value)| *of_value == source).map(|(name, _)| name).collect())
}

/// Writes the samples into a folder, with the source `a`.
pub async fn write(folder: &Path, redis: &str) -> Result<()> {
    let records = redis_records(redis, async |cache| with_source(cache, 'a').await.map(drop)).await?;
    write_records(&folder.join("redis_inner_rows.txt"), records)
}
