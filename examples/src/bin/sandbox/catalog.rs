//! The scenarios that are part of the program.

use anyhow::{Context as _, Result};

use crate::document::unknown;

macro_rules! files {
    ($($name:literal,)*) => { &[$(($name, include_str!(concat!("scenarios/", $name))),)*] };
}

/// Names and contents. Those with a number are the course.
pub(crate) const FILES: &[(&str, &str)] = files![
    "01-stampede.yaml",
    "02-slow-load.yaml",
    "03-forgotten-argument.yaml",
    "04-hung-source.yaml",
    "05-stale-while-revalidate.yaml",
    "06-negative-caching.yaml",
    "07-refresh-ahead.yaml",
    "08-rollback.yaml",
    "09-redis.yaml",
    "10-owner-load.yaml",
    "11-cut-off.yaml",
    "12-rolling-restart.yaml",
    "golden-path.json",
    "golden-path.yaml",
];

pub(crate) const SUITES: &[(&str, &str)] =
    &[("regression-suite.json", include_str!("scenarios/suites/regression-suite.json"))];

/// The text of a file. Folders in the path do not matter: requests never reach the disk.
pub(crate) fn find(files: &[(&str, &'static str)], path: &str) -> Result<&'static str> {
    let wanted = path.rsplit(['/', '\\']).next().unwrap_or(path);
    let found = files.iter().find(|(name, _)| *name == wanted).map(|(_, text)| *text);
    found.with_context(|| unknown("file", wanted, files.iter().map(|(name, _)| name)))
}
