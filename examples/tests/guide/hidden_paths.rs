//! No page and no example uses a path that is hidden, and kept only for programs of earlier releases.

use std::fs;
use std::path::{Path, PathBuf};

const CRATES: [&str; 3] = ["hydracache", "hydracache-cluster", "hydracache-db"];

const PAGES_AND_EXAMPLES: [&str; 5] =
    ["README.md", "docs", "examples/src", "hydracache-macros/memoize/src/docs", "hydracache-macros/src/docs"];

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap()
}

fn is_in_name(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}

/// The modules and re-exports that the source of a crate's root hides.
fn hidden_names(source: &str) -> Vec<&str> {
    let mut names = Vec::new();
    for after in source.split("#[doc(hidden)]").skip(1) {
        let item = after.split_once("pub ").map_or("", |(_, item)| item);
        if item.starts_with("use ") {
            let paths = item.split(';').next().unwrap().split(',');
            names.extend(
                paths.filter_map(|path| path.split(|at| !is_in_name(at)).rfind(|name| !name.is_empty())),
            );
        } else if let Some(module) = item.strip_prefix("mod ") {
            names.push(first_name(module));
        }
    }
    names
}

fn first_name(text: &str) -> &str {
    text.trim_start().split(|letter| !is_in_name(letter)).next().unwrap()
}

/// The names that `text` takes from the root of a crate, as in `krate::a` or `krate::{a, b::c}`.
fn used_names<'a>(text: &'a str, krate: &str) -> Vec<&'a str> {
    let mut names = Vec::new();
    for path in text.split(&format!("{krate}::")).skip(1) {
        match path.strip_prefix('{') {
            Some(group) => names.extend(first_names_in_group(group)),
            None => names.push(first_name(path)),
        }
    }
    names
}

/// `group` begins after the opening brace.
fn first_names_in_group(group: &str) -> Vec<&str> {
    let mut names = vec![first_name(group)];
    let mut depth = 0;
    for (at, letter) in group.char_indices() {
        match letter {
            '{' => depth += 1,
            '}' if depth == 0 => break,
            '}' => depth -= 1,
            ',' if depth == 0 => names.push(first_name(&group[at + 1..])),
            _ => {}
        }
    }
    names
}

fn pages_and_programs(path: PathBuf) -> Vec<PathBuf> {
    if path.is_dir() {
        fs::read_dir(path).unwrap().flat_map(|entry| pages_and_programs(entry.unwrap().path())).collect()
    } else if path.extension().is_some_and(|extension| extension == "md" || extension == "rs") {
        vec![path]
    } else {
        Vec::new()
    }
}

#[test]
fn hidden_and_used_names_are_found() {
    let source = "pub use a::Open;\n#[doc(hidden)]\npub use a::{B, c as d,};\n#[doc(hidden)]\npub mod e;";
    assert_eq!(hidden_names(source), ["B", "d", "e"]);
    assert_eq!(used_names("`x::a`; use x::{b::{c, d}, E as _}; f(g, h)", "x"), ["a", "b", "E"]);
    let facade = fs::read_to_string(root().join("hydracache/src/lib.rs")).unwrap();
    assert!(hidden_names(&facade).contains(&"untracked"));
}

#[test]
fn no_page_or_example_uses_a_hidden_path() {
    let files = PAGES_AND_EXAMPLES.map(|path| pages_and_programs(root().join(path))).concat();
    let mut found = Vec::new();
    for package in CRATES {
        let source = fs::read_to_string(root().join(package).join("src/lib.rs")).unwrap();
        let hidden = hidden_names(&source);
        let krate = package.replace('-', "_");
        for file in &files {
            let text = fs::read_to_string(file).unwrap();
            for name in used_names(&text, &krate).into_iter().filter(|name| hidden.contains(name)) {
                found.push(format!("{}: {krate}::{name}", file.display()));
            }
        }
    }
    assert!(found.is_empty(), "use the paths that rustdoc shows instead of these:\n{}", found.join("\n"));
}
