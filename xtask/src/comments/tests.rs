use super::paragraphs::wrap;

const WIDTH: usize = 20;

#[track_caller]
fn assert_wraps(source: &str, expected: &str) {
    assert_eq!(wrap(source, WIDTH).0, expected);
    assert_eq!(wrap(expected, WIDTH), (expected.to_owned(), vec![]), "the result passes the check");
}

#[test]
fn only_paragraphs_with_a_long_line_change() {
    let source = "/// a\n/// b\n///\n/// one two three four\n/// five\n// other\n";
    assert_eq!(wrap(source, WIDTH).1, [4]);
    assert_wraps(source, "/// a\n/// b\n///\n/// one two three\n/// four five\n// other\n");
    assert_wraps("  // één twéé drie ö x\r\n", "  // één twéé drie ö\r\n  // x\r\n");
}

#[test]
fn list_items_keep_their_indentation() {
    assert_wraps(
        "//! 1. one two three four\n//!    five\n//!    - [`A`]: six seven\n",
        "//! 1. one two three\n//!    four five\n//!    - [`A`]: six\n//!      seven\n",
    );
}

#[test]
fn links_and_inline_code_stay_in_one_line() {
    for span in ["`a + b + c`", "``a ` b c``", "[a [b] c](d)"] {
        assert_wraps(&format!("/// one two {span}.\n"), &format!("/// one two\n/// {span}.\n"));
    }
}

#[test]
fn no_new_line_begins_a_block() {
    for word in ["-", "+", "*", "12.", "3)", "#", ">", "|"] {
        assert_wraps(
            &format!("/// one two and then {word} x\n"),
            &format!("/// one two and\n/// then {word} x\n"),
        );
    }
}

#[test]
fn tables_code_urls_and_strings_stay() {
    for source in [
        "/// | one two | three four |\n",
        "/// ```\n/// let one = two + three;\n/// ```\n",
        "///     let one = two + three;\n",
        "/// <https://example.com/one/two>\n",
        "/// [one two]: crate::three::four\n",
        "const A: &str = \"\n// one two three four five\n\";\n",
    ] {
        assert_wraps(source, source);
    }
}
