//! Finds files with the same content. The first run reads all of them, and later runs only those that have
//! changed.
//!
//! `cargo run --release -p hydracache-examples --bin duplicates -- <folder>`
//!
//! The hashes are kept in the user's cache folder. `DUPLICATES_CACHES__DEFAULT__DISK` names another one.

use std::collections::BTreeMap;
use std::error::Error;
use std::fs::{self, File, Metadata};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::SystemTime;

use hydracache::settings::HydraCacheConfig;
use hydracache::{DiskTier, HydraCache, Runtime, cached};
use indicatif::{ProgressBar, ProgressStyle};
use lexopt::Arg::{Long, Value};
use sha2::{Digest as _, Sha256};

const USAGE: &str = "usage: duplicates [--no-cache] [--refresh] <folder>
       duplicates cache info|clear|prune";

// The length and the time are in the key, so a file that has changed has a new one. Nothing must be
// invalidated. The old one expires.
#[cached(name = "duplicates.hash", key = (path, length, modified), ttl = "90d")]
fn hash(path: &Path, length: u64, modified: SystemTime) -> io::Result<[u8; 32]> {
    let (mut file, mut hash, mut buffer) = (File::open(path)?, Sha256::new(), vec![0; 1 << 16]);
    while let read @ 1.. = file.read(&mut buffer)? {
        hash.update(&buffer[..read]);
    }
    let now = file.metadata()?;
    if (now.len(), now.modified()?) != (length, modified) {
        return Err(io::Error::other("it is being changed"));
    }
    Ok(hash.finalize().into())
}

/// Adds the files below `folder` that are not empty. It does not follow links.
fn list(folder: &Path, files: &mut Vec<(PathBuf, Metadata)>) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let (path, metadata) = entry.and_then(|entry| Ok((entry.path(), entry.metadata()?)))?;
        if metadata.is_dir() {
            list(&path, files).unwrap_or_else(|error| eprintln!("{}: {error}", path.display()));
        } else if metadata.is_file() && metadata.len() > 0 {
            files.push((path, metadata));
        }
    }
    Ok(())
}

fn main() -> ExitCode {
    run().inspect_err(|error| eprintln!("{error}")).map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
}

fn run() -> Result<(), Box<dyn Error>> {
    let mut cache = HydraCache::local().tier(DiskTier::for_program("duplicates")?);
    let mut operands = Vec::new();
    let mut arguments = lexopt::Parser::from_env();
    while let Some(argument) = arguments.next()? {
        match argument {
            Long("no-cache") => cache = cache.enabled(false),
            Long("refresh") => cache = cache.refresh_all(true),
            Value(operand) => operands.push(operand),
            _ => return Err(USAGE.into()),
        }
    }
    let config = HydraCacheConfig::from_environment_with_prefix("DUPLICATES");
    let runtime = Runtime::builder().cache(cache).config(config).install()?;

    let disk = runtime.default_cache().disk().expect("the cache was built with one");
    match &operands[..] {
        words if words == ["cache", "info"] => println!("{}", disk.info()?),
        words if words == ["cache", "clear"] => println!("removed {}", disk.clear()?),
        words if words == ["cache", "prune"] => println!("removed {}", disk.prune()?),
        [folder] => search(Path::new(folder))?,
        _ => return Err(USAGE.into()),
    }
    for problem in runtime.problems() {
        eprintln!("warning: {problem}");
    }
    Ok(())
}

fn search(folder: &Path) -> Result<(), Box<dyn Error>> {
    let mut files = Vec::new();
    let listed = folder.canonicalize().and_then(|folder| list(&folder, &mut files));
    listed.map_err(|error| format!("{}: {error}", folder.display()))?;
    let progress = ProgressBar::new(files.iter().map(|(_, metadata)| metadata.len()).sum())
        .with_style(ProgressStyle::with_template("{wide_bar} {bytes} of {total_bytes}, {eta} left")?);
    let mut by_hash: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (path, metadata) in &files {
        match hash(path, metadata.len(), metadata.modified()?) {
            Ok(hash) => by_hash.entry(hash).or_default().push(path.display().to_string()),
            Err(error) => progress.suspend(|| eprintln!("{}: {error}", path.display())),
        }
        progress.inc(metadata.len());
    }
    progress.finish_and_clear();

    by_hash.retain(|_, paths| paths.len() > 1);
    for paths in by_hash.values() {
        println!("{}\n", paths.join("\n"));
    }
    for problem in Runtime::current().problems() {
        eprintln!("warning: {problem}");
    }
    println!("duplicates: {} files, {} read, {} groups", files.len(), hash::stats().loads, by_hash.len());
    Ok(())
}
