//! A program with a disk tier, which the tests start several times. It answers each line of its input.
//!
//! | line | effect | answer |
//! |---|---|---|
//! | `source TEXT` | later loads return this text | `done` |
//! | `read NAME` | calls the cached function | the value |
//! | `invalidate NAME` | invalidates its tag, and waits | `done` |
//! | `forget NAME` | invalidates its key, and does not wait | `done` |
//! | `error` | | the last error of the tier, or `none` |
//! | `exit` | exits without running destructors | |
//!
//! The load of the name `held` prints `loading`, and ends with the next line of the input.

use std::error::Error;
use std::time::Duration;
use std::{io, thread};

use hydracache::{DiskTier, HydraCache, Runtime, cached};

#[cached(name = "item", skip(source), tags = ["item:{name}"])]
fn item(source: &str, name: &str) -> String {
    if name == "held" {
        println!("loading");
        next_line();
    }
    source.to_owned()
}

/// Without a folder as its argument, the program relies on its settings.
fn main() -> Result<(), Box<dyn Error>> {
    // A test that waits for an answer then fails, and does not hang.
    thread::spawn(|| {
        thread::sleep(Duration::from_mins(10));
        std::process::abort();
    });
    let mut cache = HydraCache::local();
    if let Some(folder) = std::env::args_os().nth(1) {
        cache = cache.tier(DiskTier::open(folder).max_bytes(2 << 20));
    }
    let cache = Runtime::builder().cache(cache).install()?.default_cache().clone();
    let mut source = String::new();
    while let Some(line) = next_line() {
        let mut answer = "done".to_owned();
        match line.split_once(' ').unwrap_or((&line, "")) {
            ("source", text) => text.clone_into(&mut source),
            ("read", name) => answer = item(&source, name),
            ("invalidate", name) => cache.invalidate_tag(format!("item:{name}")).wait_blocking()?,
            ("forget", name) => item::invalidate(name).fire(),
            ("error", _) => {
                answer = cache.tier_status().ok_or("no tier")?.last_error.unwrap_or("none".into());
            }
            ("exit", _) => std::process::exit(0),
            _ => return Err(format!("`{line}` is no command").into()),
        }
        println!("{answer}");
    }
    Ok(())
}

fn next_line() -> Option<String> {
    io::stdin().lines().next()?.ok()
}
