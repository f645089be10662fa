use super::*;

const OTHER: &str = "# Set up\n\n## The `ttl`, again\n\n## Set up\n";

/// The problems of a page on a git host, and in rustdoc after the lines of `comment`.
fn problems(comment: &str, page: &str) -> [String; 2] {
    let folder = tempfile::tempdir().unwrap();
    let source =
        format!("/// [a]: crate::Earlier\nstruct Earlier;\n{comment}#[doc = include_str!(\"page.md\")]\n");
    for (name, text) in [("page.md", page), ("other.md", OTHER), ("lib.rs", &source)] {
        fs::write(folder.path().join(name), text).unwrap();
    }
    let found =
        [dead_on_git_host(&folder.path().join("page.md")), dead_in_rustdoc(&folder.path().join("lib.rs"))];
    found.map(|problems| problems.unwrap().join("\n"))
}

#[test]
fn a_reference_with_two_definitions_works_in_both_places() {
    let page =
        "# Top\n[a], [`#[b]`][b], [up](#top), <https://example.org>\n\n[a]: other.md#set-up\n[b]: lib.rs\n";
    assert_eq!(problems("/// [a]: crate::A\n/// [b]: macro@crate::b#options\n///\n", page), ["", ""]);
}

#[test]
fn code_and_plain_brackets_are_no_links() {
    assert_eq!(problems("", "## [Unreleased]\n`[a](b.md)`\n```\nx[`y`](z.md)\n```\n"), ["", ""]);
}

#[test]
fn headings_get_the_anchors_of_a_git_host() {
    assert_eq!(page::anchors(OTHER), ["set-up", "the-ttl-again", "set-up-1"]);
}

#[test]
fn each_kind_of_dead_link_is_reported_with_its_line() {
    for (link, problem) in [
        ("[a](gone.md)", "there is no file `gone.md`"),
        ("![a](gone.png)", "there is no file `gone.png`"),
        ("[a](other.md#gone)", "there is no heading"),
        ("[a](#set-up)", "there is no heading"),
        ("[a](crate::A)", "`crate::A` is dead on a git host"),
        ("[a](macro@cached)", "`macro@cached` is dead on a git host"),
        ("[`A`]", UNDEFINED),
        ("[text][a]", UNDEFINED),
    ] {
        let [found, _] = problems("", &format!("Text.\n{link}\n"));
        assert!(found.contains(&format!("page.md:2: {problem}")), "{link}: {found}");
    }
}

#[test]
fn a_link_to_a_file_is_dead_in_rustdoc() {
    for page in ["Text.\n[a](other.md)\n", "Text.\n[a]\n\n[a]: other.md\n"] {
        let [on_git_host, in_rustdoc] = problems("/// [b]: crate::B\n///\n", page);
        assert_eq!(on_git_host, "");
        assert!(in_rustdoc.contains("page.md:2: `other.md` is dead in rustdoc"), "{in_rustdoc}");
    }
}
