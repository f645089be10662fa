//! Features of other crates that only the program may choose.
//!
//! Cargo unifies features. So one of these in a published crate would change the rest of the user's program.

use cargo_metadata::Metadata;

use super::read;

/// A crate, the starts of its features, and what they would do to the program.
const CHOICES: &[(&str, &[&str], &str)] = &[
    ("pq-sys", &["bundled"], "replaces its libpq, and with it TLS or Kerberos"),
    ("mysqlclient-sys", &["bundled"], "replaces its client library of MySQL"),
    ("libsqlite3-sys", &["bundled", "sqlcipher"], "replaces its SQLite"),
    ("openssl-sys", &["vendored"], "replaces its OpenSSL, which the system keeps up to date"),
    ("rustls", &["ring", "aws", "custom-provider"], "makes rustls panic beside the provider of the program"),
    ("redis", &["tls-"], "replaces the TLS of its own connections"),
    ("sqlx-core", &["_tls-"], "replaces the TLS of its own connections"),
    ("slog", &["max_level", "release_max_level"], "removes its log statements"),
    ("tracing", &["max_level", "release_max_level"], "removes its log statements"),
    ("serde_json", &["arbitrary_precision", "preserve_order"], "changes its JSON"),
];

/// SeaORM has no SQLite but the bundled one, so the program has made that choice by using it.
const EXEMPT: &str = "sea-orm-sqlite";

/// A line for each such feature that a published crate can enable.
pub(super) fn violations(metadata: &Metadata) -> anyhow::Result<Vec<String>> {
    let mut found = Vec::new();
    for package in metadata.workspace_packages().into_iter().filter(|package| package.publish.is_none()) {
        let features: Vec<_> =
            package.features.keys().map(String::as_str).filter(|name| *name != EXEMPT).collect();
        let tree = read::tree(package, "{p}|{f}", &["--features", &features.join(",")])?;
        found.extend(in_tree(&tree).map(|problem| format!("  {} -> {problem}", package.name)));
    }
    found.sort_unstable();
    found.dedup();
    Ok(found)
}

/// `tree` has lines of the form `name vVERSION|feature,feature`.
fn in_tree(tree: &str) -> impl Iterator<Item = String> {
    tree.lines().filter_map(|line| {
        let (package, features) = line.trim_end_matches(" (*)").split_once('|')?;
        let (name, starts, effect) =
            CHOICES.iter().find(|(name, ..)| package.split(' ').next() == Some(name))?;
        let is_choice = |feature: &&str| starts.iter().any(|start| feature.starts_with(start));
        // That one chooses only declarations, not the library.
        let feature = features.split(',').filter(|feature| *feature != "bundled_bindings").find(is_choice)?;
        Some(format!("{name}/{feature}: only the program may enable it, because it {effect}"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_feature_that_changes_the_program_is_found() {
        let tree = "pq-sys v0.7.10|bundled_without_openssl,default\nrustls v0.23.49|std\nrustls-webpki v0.103.0|ring\n\
                    rustls v0.23.49|ring,std (*)\n";
        let found: Vec<_> = in_tree(tree).map(|line| line.split(':').next().unwrap().to_owned()).collect();
        assert_eq!(found, ["pq-sys/bundled_without_openssl", "rustls/ring"]);
    }
}
