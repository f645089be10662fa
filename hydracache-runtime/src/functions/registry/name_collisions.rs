//! Functions with the same name and version, such as helpers inside of two functions. They must not share
//! values.
//!
//! Each gets a label that replaces the version in its keys. So every release takes them for versions of one
//! function, and invalidates them together. A label begins with a zero, which the number of a real version
//! does not.

use std::collections::HashMap;

use xxhash_rust::xxh3::xxh3_64;

use crate::functions::descriptors::call_site::CallSite;
use crate::key::{PRIVATE_LABEL, escape_into};
use crate::problem::{Finding, finding};

/// Sets the prefixes of the keys. `functions` is sorted by name and version.
pub(in crate::functions) fn set_prefixes(functions: &[&'static CallSite]) {
    let mut private = 0;
    for group in groups(functions) {
        let labels = shared_labels(group);
        if labels.contains(&None) {
            tracing::warn!(
                target: "hydracache_runtime::functions::name_collisions",
                "{} exists {} times, so its values stay in the memory of this process; give each function its own `name`, or \
                 declare its module only in `lib.rs` and not in `main.rs` too",
                group[0],
                group.len()
            );
        }
        for (site, label) in group.iter().zip(labels) {
            let label = label.unwrap_or_else(|| {
                private += 1;
                format!("{PRIVATE_LABEL}{private}")
            });
            site.prefix.get_or_init(|| prefix(site, &label));
        }
    }
}

pub(in crate::functions) fn prefix(site: &CallSite, label: &str) -> Box<str> {
    let mut name = String::new();
    escape_into(site.name(), |piece| name.push_str(piece));
    format!("{name}@{label}:").into()
}

fn groups<'a>(functions: &'a [&'static CallSite]) -> impl Iterator<Item = &'a [&'static CallSite]> {
    functions.chunk_by(|one, other| (one.name(), one.version()) == (other.name(), other.version()))
}

/// For each function a label that it has in every process, if there is one.
fn shared_labels(group: &[&'static CallSite]) -> Vec<Option<String>> {
    if let [only] = group {
        return vec![Some(only.version().to_string())];
    }
    // Only where it is needed: otherwise each release of an application would begin without these values.
    let needs_release = group.iter().any(|site| site.facts.package_version != group[0].facts.package_version);
    let hash = |site: &CallSite| {
        let release = if needs_release { site.facts.package_version } else { "" };
        let identity = format!("{} {release} {} {}", site.package(), (site.facts.path)(), site.version());
        (xxh3_64(identity.as_bytes()) >> 32).max(1)
    };
    let mut uses = HashMap::<_, usize>::new();
    for site in group {
        *uses.entry(hash(site)).or_default() += 1;
    }
    group.iter().map(|site| hash(site)).map(|hash| (uses[&hash] == 1).then(|| format!("0{hash}"))).collect()
}

/// The problems of unrelated functions of one package with the same `name`, which is usually a copied
/// attribute.
pub(in crate::functions) fn problems(functions: &[&'static CallSite]) -> impl Iterator<Item = Finding> {
    let is_copied = |pair: &&[&'static CallSite]| {
        let (one, other) = (&pair[0].facts, &pair[1].facts);
        (one.package, one.package_version) == (other.package, other.package_version)
            && (one.module, one.function) != (other.module, other.function)
            && (one.file, one.line) != (other.file, other.line)
    };
    groups(functions).flat_map(|group| group.windows(2)).filter(is_copied).map(|pair| {
        let one = pair[0];
        let other = pair[1];
        finding!(
            "two functions have the same name: {one} and {other}",
            fix = "give one of them another `name`"
        )
    })
}
