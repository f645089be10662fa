//! Some functions of `std` compile for a browser, and then panic there. The runtime reaches them through
//! `base/platform`.

use crate::workspace;

/// The platform itself, and what never runs in a browser.
const EXEMPT: [&str; 4] = ["base/platform", "insight", "sharing", "testing"];

const PANICKING: [&str; 7] = [
    "SystemTime::now",
    "UNIX_EPOCH.elapsed",
    "env::vars",
    "env::temp_dir",
    "std::thread::sleep",
    "std::thread::spawn",
    "tokio::time",
];

pub(super) fn violations() -> anyhow::Result<Vec<String>> {
    let source = workspace::root().join("hydracache-runtime/src");
    let mut found = Vec::new();
    for file in workspace::files(&source, "rs")? {
        let name = file.strip_prefix(&source)?;
        if EXEMPT.iter().any(|folder| name.starts_with(folder)) || name.to_string_lossy().contains("tests") {
            continue;
        }
        for line in panicking_lines(&std::fs::read_to_string(&file)?) {
            found.push(format!(
                "{}:{line}: this panics in a browser\n  fix: use `base::platform`",
                file.display()
            ));
        }
    }
    Ok(found)
}

/// Their numbers. The tests at the end of a file do not count.
fn panicking_lines(text: &str) -> Vec<usize> {
    let panics = |code: &str| {
        (code.contains("std::time::") && code.contains("Instant"))
            || PANICKING.iter().any(|call| code.contains(call))
    };
    (1..)
        .zip(text.lines().take_while(|line| *line != "mod tests {"))
        .filter_map(|(number, line)| line.split("//").next().is_some_and(panics).then_some(number))
        .collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn clocks_of_std_are_found_outside_comments_and_tests() {
        let text = "use std::time::{Duration, Instant};\nInstant::now(); // SystemTime::now()\nSystemTime::now()\n\
                    mod tests {\nSystemTime::now()";
        assert_eq!(super::panicking_lines(text), [1, 3]);
    }
}
