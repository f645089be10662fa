//! The subfolder `writes`: one file for each open write, named by the hash of its list and by its id.
//!
//! A file has the Unix time of its last renewal and its lease, both in milliseconds (8 bytes each), the
//! length of its targets (8), the targets, and a checksum of all that (8). It is changed in place, and never
//! synced.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use async_trait::async_trait;
use xxhash_rust::xxh3::xxh3_64;

use super::DiskTier;
use super::system::{Access, NamedFile, Root, if_present, open, read_at, remove, write_at};
use crate::base::error::CacheResult;
use crate::sharing::tier_storage::{OpenWrites, StoredWrite, TierRead};

const FOLDER: &str = "writes";

/// More than the most targets of a write take.
const MAX_BYTES: u64 = 1 << 16;

/// A file that cannot be read for this long is damaged. Before that, its writer may be changing it.
const DAMAGED_AFTER: Duration = Duration::from_secs(10);

#[async_trait]
impl OpenWrites for DiskTier {
    async fn open(&self, list: &str, writes: &[StoredWrite], lease: Duration) -> CacheResult<()> {
        let folder = self.folder()?;
        let store_all = async {
            let files = folder.files_in_place().await?;
            writes.iter().try_for_each(|write| store(&files.root, list, write, lease))
        };
        folder.problems.reported(store_all.await)
    }

    async fn close(&self, list: &str, ids: &[u64]) -> CacheResult<()> {
        let folder = self.folder()?;
        let Some(files) = folder.open_files() else { return Ok(()) };
        folder
            .problems
            .reported(ids.iter().try_for_each(|id| remove(&files.root.path.join(name_of(list, *id)))))
    }

    /// It creates no folder, and reads none that the tier refuses.
    async fn list(&self, list: &str) -> CacheResult<Vec<StoredWrite>> {
        let folder = self.folder()?;
        // Another process may have created the folder since this one has started.
        let root = folder.open_files().map(|files| Arc::clone(&files.root));
        let Some(root) = root.or_else(|| Root::open(&folder.path).ok().map(Arc::new)) else {
            return Ok(Vec::new());
        };
        folder.problems.reported(read_all(&root, list))
    }

    async fn have_expired(&self, list: &str, ids: &[u64]) -> CacheResult<Vec<bool>> {
        let folder = self.folder()?;
        let has_expired = |id: &u64| {
            Ok(read_one(&folder.path.join(name_of(list, *id)))?.is_some_and(|(_, has_expired)| has_expired))
        };
        folder.problems.reported(ids.iter().map(has_expired).collect())
    }

    async fn list_and_read(
        &self,
        list: &str,
        markers: &[String],
    ) -> CacheResult<(Vec<StoredWrite>, TierRead)> {
        let folder = self.folder()?;
        let both = async {
            let writes = read_all(&folder.files_in_place().await?.root, list)?;
            Ok((writes, folder.read(None, markers).await?))
        };
        folder.problems.reported(both.await)
    }
}

fn start_of_names(list: &str) -> String {
    format!("{:016x}-", xxh3_64(list.as_bytes()))
}

fn name_of(list: &str, id: u64) -> String {
    format!("{FOLDER}/{}{id:016x}", start_of_names(list))
}

fn unix_millis() -> u64 {
    millis(SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default())
}

fn millis(span: Duration) -> u64 {
    u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
}

fn store(root: &Root, list: &str, (id, targets): &StoredWrite, lease: Duration) -> io::Result<()> {
    let mut bytes = [unix_millis(), millis(lease), targets.len() as u64].map(u64::to_le_bytes).concat();
    bytes.extend(targets);
    bytes.extend(xxh3_64(&bytes).to_le_bytes());
    write_at(&NamedFile::open_or_create(root, &name_of(list, *id), Access::Write)?.file, &bytes, 0)
}

fn read_all(root: &Root, list: &str) -> io::Result<Vec<StoredWrite>> {
    let start = start_of_names(list);
    let id_of = |path: &Path| u64::from_str_radix(path.file_name()?.to_str()?.strip_prefix(&start)?, 16).ok();
    let mut all = Vec::new();
    for entry in if_present(fs::read_dir(root.path.join(FOLDER)))?.into_iter().flatten() {
        let path: PathBuf = entry?.path();
        if let Some(id) = id_of(&path)
            && let Some((targets, _)) = read_one(&path)?
        {
            all.push((id, targets));
        }
    }
    Ok(all)
}

/// The targets, and whether their lease has ended. No targets stand for all values. `None` for a file that is
/// gone, or just being created, so that its write has not begun.
fn read_one(path: &Path) -> io::Result<Option<(Vec<u8>, bool)>> {
    let Some(file) = if_present(open(path, Access::Read))? else { return Ok(None) };
    // A read can overlap a change, and then sees a part of each.
    for _ in 0..3 {
        let mut bytes = vec![0; usize::try_from(file.metadata()?.len().min(MAX_BYTES)).unwrap_or_default()];
        read_at(&file, &mut bytes, 0)?;
        if let Some(write) = parse(&bytes) {
            return Ok(Some(write));
        }
    }
    let found = file.metadata()?;
    let age = found.modified()?.elapsed().unwrap_or_else(|ahead| ahead.duration());
    let is_damaged = age > DAMAGED_AFTER;
    Ok((is_damaged || found.len() > 0).then(|| (Vec::new(), is_damaged)))
}

fn parse(bytes: &[u8]) -> Option<(Vec<u8>, bool)> {
    let (numbers, rest) = bytes.split_first_chunk::<24>()?;
    let [renewed, lease, length] = std::array::from_fn(|at| u64::from_le_bytes(numbers.as_chunks().0[at]));
    let (targets, rest) = rest.split_at_checked(usize::try_from(length).ok()?)?;
    let is_intact =
        xxh3_64(&bytes[..numbers.len() + targets.len()]) == u64::from_le_bytes(*rest.first_chunk()?);
    // The clock may have been set back, which must not keep a lease for long.
    is_intact.then(|| (targets.to_vec(), unix_millis().abs_diff(renewed) > lease))
}
