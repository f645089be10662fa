//! The command of the guide, which counts the different words of files. A test compares this file with
//! `docs/guide/disk.md`.

use std::collections::HashSet;
use std::fs;

use hydracache::settings::HydraCacheConfig;
use hydracache::{DiskTier, HydraCache, Runtime, cached};
use lexopt::prelude::*;
use sha2::{Digest, Sha256};

#[cached(name = "vocabulary", key = hex::encode(Sha256::digest(text)), ttl = "30d")]
fn vocabulary(text: &str) -> usize {
    parse(text).len()
}

fn parse(text: &str) -> HashSet<String> {
    text.split_whitespace().map(str::to_lowercase).collect()
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut cache = HydraCache::local().tier(DiskTier::for_program("words")?);
    let mut files = Vec::new();
    let mut arguments = lexopt::Parser::from_env();
    while let Some(argument) = arguments.next()? {
        match argument {
            Long("no-cache") => cache = cache.enabled(false),
            Value(file) => files.push(file.string()?),
            _ => return Err(argument.unexpected().into()),
        }
    }
    let config = HydraCacheConfig::from_environment_with_prefix("WORDS");
    let runtime = Runtime::builder().cache(cache).config(config).install()?;

    for file in files {
        println!("{file}: {} different words", vocabulary(&fs::read_to_string(&file)?));
    }
    println!("{} parsed", vocabulary::stats().loads);

    for problem in runtime.problems() {
        eprintln!("warning: {problem}"); // such as a full disk
    }
    Ok(())
}
