//! The front page of the documentation stays complete, and so does the manual behind it.

use std::fs;
use std::path::{Path, PathBuf};

/// The repository, or the package if the tests run in one.
fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .ancestors()
        .find(|folder| folder.join("README.md").exists())
        .unwrap()
}

#[test]
fn the_table_of_features_names_each_one() {
    let (_, table) = include_str!("../../src/lib.rs").split_once("//! # Features").unwrap();
    let names: String =
        table.lines().filter_map(|row| row.strip_prefix("//! | ")?.split('|').next()).collect();
    let (_, features) = include_str!("../../Cargo.toml").split_once("[features]").unwrap();
    let lines = features.lines().take_while(|line| !line.starts_with('['));
    for (feature, _) in lines.filter(|line| !line.starts_with('#')).filter_map(|line| line.split_once(" = ["))
    {
        assert!(feature == "default" || names.contains(&format!("`{feature}`")), "add a row for `{feature}`");
    }
}

#[test]
fn the_first_example_is_that_of_the_readme() {
    let readme = fs::read_to_string(root().join("README.md")).unwrap();
    let front_page = include_str!("../../src/lib.rs").replace("//! ", "").replace("//!", "");
    assert_eq!(front_page.split("```").nth(1).unwrap(), readme.split("```").nth(1).unwrap());
}

#[test]
fn each_page_of_the_manual_has_a_module() {
    let source = concat!(include_str!("../../src/guide.rs"), include_str!("../../src/manual.rs"));
    let mut shown = vec![PathBuf::from("README.md")];
    for call in source.split("pages!(docs").skip(1) {
        let (folder, names) = call.split_once(')').unwrap().0.split_once(':').unwrap();
        let folder = Path::new(folder.trim_start_matches('/'));
        shown.extend(names.split(',').map(|name| folder.join(name.trim()).with_extension("md")));
    }
    let manual = root().join("docs");
    let mut missing = pages_in(&manual);
    missing.retain(|page| !shown.iter().any(|one| manual.join(one) == *page));
    assert!(missing.is_empty(), "add {missing:?} to `src/guide.rs` or `src/manual.rs`");
}

fn pages_in(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let files = entries.flat_map(|path| if path.is_dir() { pages_in(&path) } else { vec![path] });
    files.filter(|file| file.extension().is_some_and(|extension| extension == "md")).collect()
}
