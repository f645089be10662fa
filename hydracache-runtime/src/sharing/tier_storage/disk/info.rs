//! [`DiskInfo`]: what a folder contains.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;

/// What the folder of a disk tier contains. See [`DiskTier::info`](crate::DiskTier::info).
///
/// `Display` prints a line for the folder, and one for each function.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct DiskInfo {
    /// The folder with the files of the tier.
    pub folder: PathBuf,
    /// The limit in bytes.
    pub max_bytes: u64,
    /// The sum of all functions.
    pub total: DiskUsage,
    /// By the name of the function. A key of the manual API counts under its text before the first `:`.
    pub functions: BTreeMap<String, DiskUsage>,
}

/// A number of stored values, and their room on the disk. `Display` prints `3 entries, 12.4 KiB`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct DiskUsage {
    /// The number of values.
    pub entries: u64,
    /// Their bytes as the limit counts them: whole blocks of 4 KiB, and 128 for the name of each file.
    pub bytes: u64,
}

impl DiskUsage {
    pub(super) fn add(&mut self, bytes: u64) {
        self.entries += 1;
        self.bytes = self.bytes.saturating_add(bytes);
    }
}

impl fmt::Display for DiskInfo {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {} of {}", self.folder.display(), self.total, size(self.max_bytes))?;
        self.functions.iter().try_for_each(|(name, usage)| write!(f, "\n  {name}: {usage}"))
    }
}

impl fmt::Display for DiskUsage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} {}, {}",
            self.entries,
            if self.entries == 1 { "entry" } else { "entries" },
            size(self.bytes)
        )
    }
}

/// A size with one decimal, in the largest unit that it fills, and at least in KiB.
fn size(bytes: u64) -> String {
    let (unit, shift) =
        [("GiB", 30), ("MiB", 20)].into_iter().find(|(_, shift)| bytes >> shift > 0).unwrap_or(("KiB", 10));
    // Halving the twentieths rounds to the nearest tenth.
    let tenths = ((u128::from(bytes) * 20) >> shift).div_ceil(2);
    format!("{}.{} {unit}", tenths / 10, tenths % 10)
}
