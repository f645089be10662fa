//! Functions with the same name and version, such as helpers inside of two functions. They must not share
//! values.
//!
//! Each gets a label that replaces the version in its keys. So every release takes them for versions of one
//! function, and invalidates them together. A label begins with a zero, which the number of a real version
//! does not.

use std::collections::HashMap;

use xxhash_rust::xxh3::xxh3_64;

use crate::functions::descriptors::call_site::{CallSite, Facts};
use crate::key::{PRIVATE_LABEL, escape_into};
use crate::problem::{Finding, finding};

/// Sets the prefix of the keys of each function. `functions` is sorted by name and version.
///
/// A function that nothing tells from its namesake gets a private label, which is only a running number.
/// Another process may give that number to another function, so its values never leave this process.
pub(super) fn set_prefixes(functions: &[&'static CallSite]) {
    let mut private_labels = 0;
    for group in groups(functions) {
        let labels = shared_labels(group);
        if labels.contains(&None) {
            tracing::warn!(
                "{} exists {} times, so its values stay in the memory of this process; give each function its own `name`, or \
                 declare its module only in `lib.rs` and not in `main.rs` too",
                group[0],
                group.len()
            );
        }
        for (site, label) in group.iter().zip(labels) {
            let label = match label {
                Some(shared) => shared,
                None => {
                    private_labels += 1;
                    format!("{PRIVATE_LABEL}{private_labels}")
                }
            };
            site.prefix.get_or_init(|| prefix(site, &label));
        }
    }
}

/// The prefix `name@label:` of all keys of a function.
pub(super) fn prefix(site: &CallSite, label: &str) -> Box<str> {
    let mut name = String::new();
    escape_into(site.name(), |piece| name.push_str(piece));
    format!("{name}@{label}:").into()
}

/// The runs of functions with the same name and version. Most have one function.
fn groups<'a>(functions: &'a [&'static CallSite]) -> impl Iterator<Item = &'a [&'static CallSite]> {
    functions.chunk_by(|one, other| (one.name(), one.version()) == (other.name(), other.version()))
}

/// For each function of a group, the label that it has in every process. `None` for those that have the same
/// hash as another one.
fn shared_labels(group: &[&'static CallSite]) -> Vec<Option<String>> {
    if let [only] = group {
        return vec![Some(only.version().to_string())];
    }
    // The release of the package counts only if the program has two of them. Otherwise each release of an
    // application would change the labels, and so begin without these values.
    let needs_release = group.iter().any(|site| site.facts.package_version != group[0].facts.package_version);
    let mut uses = HashMap::<_, usize>::new();
    for site in group {
        *uses.entry(identity_hash(site, needs_release)).or_default() += 1;
    }
    let hashes = group.iter().map(|site| identity_hash(site, needs_release));
    hashes.map(|hash| if uses[&hash] == 1 { Some(format!("0{hash}")) } else { None }).collect()
}

/// A hash of where a function is declared. It is never 0, because `00` begins a private label.
fn identity_hash(site: &CallSite, with_release: bool) -> u64 {
    let release = if with_release { site.facts.package_version } else { "" };
    let identity = format!("{} {release} {} {}", site.package(), (site.facts.path)(), site.version());
    (xxh3_64(identity.as_bytes()) >> 32).max(1)
}

/// The problems of unrelated functions of one package with the same `name`, which is usually a copied
/// attribute.
pub(super) fn problems(functions: &[&'static CallSite]) -> impl Iterator<Item = Finding> {
    let pairs = groups(functions).flat_map(|group| group.windows(2)).map(|pair| (pair[0], pair[1]));
    pairs.filter(|(one, other)| are_unrelated(&one.facts, &other.facts)).map(|(one, other)| {
        finding!(
            "two functions have the same name: {one} and {other}",
            fix = "give one of them another `name`"
        )
    })
}

/// Whether two functions with one name are in the same package, and have no good reason to share the name.
///
/// Helpers inside of two functions share their module and identifier. A module that is compiled twice gives
/// two functions with the same file and line.
fn are_unrelated(one: &Facts, other: &Facts) -> bool {
    let is_same_package = one.package == other.package && one.package_version == other.package_version;
    let is_same_path = one.module == other.module && one.function == other.function;
    let is_same_place = one.file == other.file && one.line == other.line;
    is_same_package && !is_same_path && !is_same_place
}
