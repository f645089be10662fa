//! Writes samples of encoded values, bus frames and outbox rows.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result};
use hydracache::CacheOptions;
use hydracache::bus::{CacheInvalidation, CacheInvalidationFrame, CacheInvalidationMessage};
use hydracache_db::outbox;
use hydracache_db::sqlx::sqlx::{self, SqlitePool};
use serde::{Deserialize, Serialize};

use crate::service::{Service, WAYS};

/// A cached value with the usual kinds of fields.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Profile {
    id: i64,
    name: String,
    score: Option<f64>,
    roles: BTreeMap<String, Vec<bool>>,
}

/// A value whose name is repeated `length` times.
pub fn profile(length: usize) -> Profile {
    let roles = [("admin".to_owned(), vec![true, false])].into();
    Profile { id: -42, name: "Zoë ".repeat(length), score: Some(0.5), roles }
}

/// One message of each kind, with a name.
pub fn bus_messages() -> Vec<(&'static str, CacheInvalidationMessage)> {
    let text = || "user:Zoë".to_owned();
    let all = [
        ("key", CacheInvalidation::Key(text())),
        ("expire", CacheInvalidation::Expire(text())),
        ("tag", CacheInvalidation::Tag(text())),
        ("namespace", CacheInvalidation::Namespace(text())),
        ("prefix", CacheInvalidation::Prefix(text())),
        ("flush", CacheInvalidation::Flush),
        ("position", CacheInvalidation::Position),
        (
            "put",
            CacheInvalidation::Batch(vec![
                CacheInvalidation::Tag("db:%*:%put".to_owned()),
                CacheInvalidation::Key(text()),
            ]),
        ),
        (
            "batch",
            CacheInvalidation::Batch(vec![CacheInvalidation::Key(text()), CacheInvalidation::Tag(text())]),
        ),
    ];
    all.map(|(name, what)| (name, CacheInvalidationMessage::new("node-a", 7, 300, what))).into()
}

/// Writes the samples into a folder.
pub async fn write(folder: &Path, service: &Service) -> Result<()> {
    let cache = service.db.cache();
    cache.put("profile", profile(1), CacheOptions::new()).await?;
    let value = cache.get_encoded("profile").await?.context("the value is not cached")?;
    write_records(&folder.join("values.txt"), [("profile", value)])?;

    let mut frames = Vec::new();
    for (name, message) in bus_messages() {
        frames.push((name, CacheInvalidationFrame::new("orders", message).encode()?));
    }
    write_records(&folder.join("frames.txt"), frames)?;
    Ok(fs::write(folder.join("outbox_rows.txt"), outbox_rows(service).await?)?)
}

/// What each way to invalidate writes into the outbox. A line has the way, the kind, the cache and the name.
pub async fn outbox_rows(service: &Service) -> Result<String> {
    let pool = SqlitePool::connect("sqlite::memory:").await?;
    outbox::migrate(&pool).await?;
    let mut lines = String::new();
    for way in WAYS {
        service.commit(&pool, way).await?;
        let take = "delete from hydracache_outbox returning kind || ' ' || cache || ' ' || name";
        for row in sqlx::query_scalar::<_, String>(take).fetch_all(&pool).await? {
            writeln!(lines, "{way} {row}")?;
        }
    }
    Ok(lines)
}

/// Writes a line for each record: its name, and its bytes in hexadecimal digits.
pub(crate) fn write_records(
    file: &Path,
    records: impl IntoIterator<Item = (impl AsRef<str>, impl AsRef<[u8]>)>,
) -> Result<()> {
    let mut text = String::new();
    for (name, bytes) in records {
        write!(text, "{} ", name.as_ref())?;
        bytes.as_ref().iter().try_for_each(|byte| write!(text, "{byte:02x}"))?;
        text.push('\n');
    }
    Ok(fs::write(file, text)?)
}

/// Reads the records of a file of samples.
pub fn read_records(file: &Path) -> Result<Vec<(String, Vec<u8>)>> {
    let record = |line: &str| {
        let (name, digits) = line.rsplit_once(' ').context("a record has no name")?;
        let bytes = (0..digits.len()).step_by(2).map(|at| u8::from_str_radix(&digits[at..at + 2], 16));
        Ok((name.to_owned(), bytes.collect::<Result<_, _>>()?))
    };
    fs::read_to_string(file)?.lines().map(record).collect()
}
