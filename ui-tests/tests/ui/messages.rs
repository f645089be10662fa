//! Removes from the compiler's output what differs between machines, and where in its files the library's
//! code is.

/// The output as an `.stderr` file has it.
pub(crate) fn normalize(output: &str) -> String {
    let messages = output.split("\n\n").filter(|message| !is_summary(message)).map(normalize_message);
    messages.collect::<Vec<_>>().join("\n\n") + "\n"
}

/// What the compiler adds after the last error.
fn is_summary(message: &str) -> bool {
    const STARTS: &[&str] =
        &["error: aborting due to ", "For more information about ", "Some errors have detailed "];
    message.trim().is_empty() || STARTS.iter().any(|start| message.starts_with(start))
}

/// Whose source code a message shows.
#[derive(Clone, Copy, PartialEq)]
enum Owner {
    Program,
    Library,
    /// Shown only where the component `rust-src` is installed.
    Std,
}

/// Normalizes one error with its notes.
///
/// Lines below a heading begin with a column for line numbers. Its width is that of the longest number, which
/// may be a line number of the library. So those numbers are removed, and the column gets the width that the
/// others need.
fn normalize_message(message: &str) -> String {
    let Some(width) = message.lines().find_map(|line| line.find("--> ")) else {
        return message.to_owned();
    };
    let mut lines = Vec::new();
    let mut owner = Owner::Program;
    for line in message.lines().filter(|line| !names_a_temporary_file(line)) {
        let Some((number, text)) = split_number(line, width) else {
            // `...` stands for source lines that are left out. All others are headings.
            owner = if line == "..." { owner } else { Owner::Program };
            lines.push((None, line.to_owned()));
            continue;
        };
        let is_source = text.starts_with(" |") || !number.is_empty();
        if let Some((arrow @ ("-->" | ":::"), place)) = text.split_once(' ') {
            let (of, place) = normalize_place(place);
            owner = of;
            lines.push((Some(""), format!("{arrow} {place}")));
        } else if owner == Owner::Program || !is_source {
            lines.push((Some(number), without_count(text)));
        } else if owner == Owner::Library {
            lines.push((Some(""), text.to_owned()));
        }
    }
    let width = lines.iter().filter_map(|(number, _)| *number).map(str::len).max().unwrap_or_default().max(1);
    let lines = lines.iter().map(|(number, text)| match number {
        Some(number) => format!("{number:>width$}{text}"),
        None => text.clone(),
    });
    lines.collect::<Vec<_>>().join("\n")
}

/// Splits a line after the column of line numbers. The number may be empty. Headings have no such column.
fn split_number(line: &str, width: usize) -> Option<(&str, &str)> {
    let (number, text) = line.split_at_checked(width)?;
    let number = number.trim();
    number.bytes().all(|byte| byte.is_ascii_digit()).then_some((number, text))
}

/// `hydracache/src/lib.rs:3:14` becomes `$WORKSPACE/hydracache/src/lib.rs`. Places in the program itself
/// stay.
fn normalize_place(place: &str) -> (Owner, String) {
    if place.starts_with("tests/") || place.starts_with(env!("CARGO_TARGET_TMPDIR")) {
        return (Owner::Program, place.to_owned());
    }
    let file = place.split(':').next().unwrap_or(place);
    match file.split_once("/library/") {
        Some((_, file)) => (Owner::Std, format!("$RUST/{file}")),
        None => (Owner::Library, format!("$WORKSPACE/{file}")),
    }
}

/// The compiler shortens long types, and writes them to a file in full.
fn names_a_temporary_file(line: &str) -> bool {
    line.contains("the full name for the type has been written to")
        || line.contains("to print the full type name")
}

/// A list of types can end with `and 12 others`, a number that grows with the library.
fn without_count(line: &str) -> String {
    match line.trim_start().strip_prefix("and ").and_then(|rest| rest.strip_suffix(" others")) {
        Some(count) => line.replace(count, "$N"),
        None => line.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NORMALIZED: &str = "\
error[E0277]: `f64` cannot be part of a cache key
 --> tests/fail/float.rs:4:13
  |
4 | fn f(price: f64) {}
  |             ^^^ this cannot be written into a key
  = help: the following other types implement trait `KeySegment`:
            i128
          and $N others
note: required by a bound in `push_segment`
 --> $WORKSPACE/hydracache-runtime/src/key.rs
  |
  |     pub fn push_segment<S: KeySegment>() {
  |                            ^^^^^^^^^^ required by this bound
help: there is a method `le`
 --> $RUST/core/src/cmp.rs
";

    #[test]
    fn line_numbers_of_the_library_do_not_matter() {
        let output = "\
error[E0277]: `f64` cannot be part of a cache key
   --> tests/fail/float.rs:4:13
    |
  4 | fn f(price: f64) {}
    |             ^^^ this cannot be written into a key
    = help: the following other types implement trait `KeySegment`:
              i128
            and 12 others
note: required by a bound in `push_segment`
   --> hydracache-runtime/src/key.rs:138:28
    |
138 |     pub fn push_segment<S: KeySegment>() {
    |                            ^^^^^^^^^^ required by this bound
help: there is a method `le`
   --> /rust/lib/rustlib/src/rust/library/core/src/cmp.rs:14:5
    |
 14 |     fn le(&self) -> bool {
    |        ^^

error: aborting due to 1 previous error

For more information about this error, try `rustc --explain E0277`.
";
        assert_eq!(normalize(output), NORMALIZED);
    }

    #[test]
    fn errors_without_a_place_are_kept() {
        let output = "error: first\n --> tests/a.rs:1:1\n\nerror: second\n\nerror: aborting due to 2 previous errors\n\n";
        assert_eq!(normalize(output), "error: first\n --> tests/a.rs:1:1\n\nerror: second\n");
    }
}
