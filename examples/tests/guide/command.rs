//! The command over files.

use std::fs;
use std::path::Path;

use hydracache::{DiskTier, HydraCache, Runtime, cached};

use super::{blocks, code, replay};

const PAGE: &str = include_str!("../../../docs/guide/disk.md");

fn words(folder: &Path, arguments: &[&str]) -> String {
    let mut program = test_tools::child::command(env!("CARGO_BIN_EXE_words"));
    program.args(arguments).current_dir(folder).env("WORDS_CACHES__DEFAULT__DISK", folder.join("values"));
    let output = program.output().unwrap();
    assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn the_page_shows_the_program_and_its_output() {
    assert_eq!(blocks(PAGE, "rust,no_run"), [code(include_str!("../../src/bin/words.rs"))]);
    let folder = tempfile::tempdir().unwrap();
    replay(PAGE, |command| match command {
        ["echo", text @ .., ">", file] => {
            fs::write(folder.path().join(file), text.join(" ")).unwrap();
            String::new()
        }
        ["words", arguments @ ..] => words(folder.path(), arguments),
        _ => panic!("unknown command: {command:?}"),
    });
    assert!(folder.path().join("values").is_dir());
    assert!(words(folder.path(), &["--no-cache", "a.txt"]).ends_with("\n1 parsed\n"));
}

#[test]
fn a_fixed_parser_takes_effect_only_with_a_new_release_in_the_key() {
    #[cached(skip(parse), key = (release, text))]
    fn count(release: &str, parse: fn(&str) -> usize, text: &str) -> usize {
        parse(text)
    }

    let folder = tempfile::tempdir().unwrap();
    let run = |release, parse: fn(&str) -> usize| {
        let cache = HydraCache::local().tier(DiskTier::open(folder.path())).build();
        Runtime::builder().cache(cache).build().unwrap().sync_scope(|| count(release, parse, "a  b"))
    };
    assert_eq!(run("1.0", |text| text.split(' ').count()), 3);
    assert_eq!(run("1.0", |text| text.split_whitespace().count()), 3);
    assert_eq!(run("1.1", |text| text.split_whitespace().count()), 2);
}
