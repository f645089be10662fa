//! `cargo xtask check-public-api`: public signatures must not name crates that are implementation details.
//!
//! The check searches the snapshot of the public items, which `check-compatibility` keeps complete.

use anyhow::ensure;

use crate::compatibility;

/// Implementation details of the runtime and the check. Replacing one of these crates must not break users.
const HIDDEN_CRATES: &[&str] = &[
    "arrayvec",
    "cargo_metadata",
    "event_listener",
    "foldhash",
    "hashbrown",
    "mini_moka",
    "proc_macro2",
    "quick_cache",
    "smallvec",
    "smol_str",
    "sqlparser",
    "syn",
    "walkdir",
];

/// Reports every public item that names a hidden crate.
pub(crate) fn check() -> anyhow::Result<()> {
    let items = compatibility::recorded_items()?;
    let leaks: Vec<&str> = items.iter().map(String::as_str).filter(|item| is_leak(item)).collect();
    ensure!(leaks.is_empty(), "public items name an implementation crate:\n  {}", leaks.join("\n  "));
    println!("check-public-api: {} public items name no implementation crate", items.len());
    Ok(())
}

fn is_leak(item: &str) -> bool {
    item.split(|c: char| !c.is_alphanumeric() && c != '_').any(|word| HIDDEN_CRATES.contains(&word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hidden_crate_is_found_anywhere_in_an_item() {
        assert!(is_leak("pub fn Tag::text(&self) -> Option<&smol_str::SmolStr>"));
        assert!(is_leak("impl From<smallvec::SmallVec<Tag, 2>> for TagSet"));
        assert!(is_leak("pub use Event from event_listener"));
        assert!(!is_leak("pub fn Eviction::like_quick_cache() -> bytes::Bytes"));
    }
}
