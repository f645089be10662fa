//! Each rule must find a planted violation, and nothing else.

use std::collections::BTreeMap;

use super::order::Layers;
use super::{check, rules, source};

/// The violations of a crate `demo` with these files, the first one being `src/lib.rs`.
fn broken(rows: &'static [&'static [&'static str]], files: &[(&str, &str)]) -> Vec<String> {
    let files: BTreeMap<&str, &str> = files.iter().copied().collect();
    let read_file = |path: &str| files.get(path).map(ToString::to_string);
    let found = source::read("demo", &read_file).unwrap();
    rules::violations(&Layers { folder: "demo", rows }, &found).iter().map(ToString::to_string).collect()
}

/// The imports of `low` that are reported when `high` is the layer above it.
fn upward_from(low: &str) -> Vec<String> {
    let library = "mod high; mod low; pub use high::Engine; pub use high::parts::*;";
    let high = "mod parts; pub struct Engine;";
    let files = [
        ("src/lib.rs", library),
        ("src/high/mod.rs", high),
        ("src/high/parts.rs", "pub struct Part;"),
        ("src/low.rs", low),
    ];
    let texts = broken(&[&["high"], &["low"]], &files);
    let imports = texts.iter().flat_map(|text| text.lines()).filter(|line| line.contains(".rs:"));
    imports.map(|line| line.trim().to_owned()).collect()
}

#[test]
fn a_violation_names_the_rule_the_place_the_import_and_the_fix() {
    let files = [
        ("src/lib.rs", "mod high; mod low;"),
        ("src/high.rs", "use crate::low::Key;"),
        ("src/low.rs", "//! Keys.\nuse crate::high::Engine;\npub struct Key;"),
    ];
    let text = "demo: `low` imports from `high`, which is a layer above it\n  \
                demo/src/low.rs:2: `crate::high::Engine`\n  \
                fix: move what `low` needs down to its layer, or let `high` pass it in as an argument";
    assert_eq!(broken(&[&["high"], &["low"]], &files), [text]);
    assert_eq!(broken(&[&["low"], &["high"]], &files).len(), 1);
}

#[test]
fn the_public_path_of_a_moved_item_is_no_import() {
    assert!(upward_from("#[doc(inline)] pub use crate::high::Engine;").is_empty());
    assert_eq!(upward_from("pub use crate::high::Engine;").len(), 1);
}

#[test]
fn an_upward_import_is_found_in_every_form() {
    for (code, import) in [
        ("use crate::{high::Engine as Other};", "crate::high::Engine"),
        ("use super::high::{self};", "super::high"),
        ("fn f() { crate::high::start(); }", "crate::high::start"),
        ("type T = Vec<crate::high::Engine>;", "crate::high::Engine"),
        ("fn f() { println!(\"{}\", [crate::high::COUNT]); }", "crate::high::COUNT"),
        ("fn f() { assert!(crate::high::of::<u8>()); }", "crate::high::of"),
        ("mod inner { use super::super::high; }", "super::super::high"),
        ("#[cfg(not(test))] use crate::high::Engine;", "crate::high::Engine"),
    ] {
        assert_eq!(upward_from(code), [format!("demo/src/low.rs:1: `{import}`")], "{code}");
    }
}

#[test]
fn a_re_export_of_the_crate_root_counts_as_the_module_behind_it() {
    assert_eq!(upward_from("use crate::Engine;"), ["demo/src/low.rs:1: `crate::Engine`"]);
    assert_eq!(upward_from("use crate::Part;"), ["demo/src/low.rs:1: `crate::Part`"]);
}

#[test]
fn test_code_may_import_from_anywhere() {
    for code in [
        "#[cfg(test)] mod tests { use crate::high::Engine; }",
        // Its file is not read: there is none.
        "#[cfg(test)] mod tests;",
        "struct S; impl S { #[cfg(test)] fn f() { crate::high::start() } }",
        "#[cfg(hydracache_shuttle)] use crate::high::Engine;",
    ] {
        assert_eq!(upward_from(code), [""; 0], "{code}");
    }
}

#[test]
fn modules_of_one_layer_import_each_other_without_a_circle() {
    let one_way = [
        ("src/lib.rs", "mod key; mod tag;"),
        ("src/key.rs", "pub struct Key;"),
        ("src/tag.rs", "use crate::key::Key;"),
    ];
    assert_eq!(broken(&[&["key", "tag"]], &one_way), [""; 0]);
    let circle = [
        one_way[0],
        ("src/key.rs", "use crate::tag::A;"),
        ("src/tag.rs", "use crate::key::Key;\nuse crate::key::B;"),
    ];
    let text = "demo: modules import in a circle: `key` -> `tag` -> `key`\n  \
                demo/src/key.rs:1: `crate::tag::A`\n  \
                demo/src/tag.rs:1: `crate::key::Key`\n  \
                demo/src/tag.rs:2: `crate::key::B`\n  \
                fix: move what `key` needs from `tag` into a module that both can import";
    assert_eq!(broken(&[&["key", "tag"]], &circle), [text]);
}

#[test]
fn modules_of_one_folder_do_not_import_in_a_circle() {
    let files = |third: &'static str| {
        [
            ("src/lib.rs", "mod engine;"),
            ("src/engine/mod.rs", "mod a; mod b; mod c; pub struct Engine; pub use c::Last;"),
            ("src/engine/a.rs", "use super::b::B;"),
            // By way of the re-export in `mod.rs`.
            ("src/engine/b.rs", "use crate::engine::Last;"),
            ("src/engine/c.rs", third),
        ]
    };
    // Parent and children are one module: they may import each other.
    assert_eq!(broken(&[&["engine"]], &files("use super::Engine; pub struct Last;")), [""; 0]);
    let found = broken(&[&["engine"]], &files("use super::a::A; pub struct Last;"));
    assert_eq!(found.len(), 1);
    assert!(
        found[0].starts_with("demo/engine: modules import in a circle: `a` -> `b` -> `c` -> `a`"),
        "{found:?}"
    );
}

#[test]
fn the_list_of_layers_and_the_modules_must_match() {
    let found = broken(&[&["gone"]], &[("src/lib.rs", "mod new {}")]);
    assert_eq!(found.len(), 2);
    assert!(found[0].contains("`new` is in no layer"), "{found:?}");
    assert!(found[1].contains("names `gone`, which does not exist"), "{found:?}");
}

#[test]
fn a_missing_file_and_a_syntax_error_are_errors() {
    let error = |library: &str| {
        source::read("demo", &|path| (path == "src/lib.rs").then(|| library.to_owned())).err()
    };
    let missing = error("mod a { mod b; }").unwrap().to_string();
    assert_eq!(missing, "demo has no file src/a/b.rs or src/a/b/mod.rs");
    assert_eq!(error("mod").unwrap().to_string(), "cannot parse demo/src/lib.rs");
}

#[test]
fn the_real_workspace_keeps_the_rules() {
    check().unwrap();
}
