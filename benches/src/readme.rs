//! Writes the results between two marker comments in `benches/README.md`.

use std::fs;
use std::path::Path;

const BEGIN: &str = "<!-- begin: written by `cargo run --release -p hydracache-benches -- --write` -->";
const END: &str = "<!-- end -->";

/// Replaces the results in the README.
pub(crate) fn write(report: &str) -> Result<(), String> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("README.md");
    let shown = path.display();
    let text = fs::read_to_string(&path).map_err(|error| format!("cannot read {shown}: {error}"))?;
    let text =
        replaced(&text, report).ok_or_else(|| format!("{shown} does not contain `{BEGIN}` and `{END}`"))?;
    fs::write(&path, text).map_err(|error| format!("cannot write {shown}: {error}"))
}

/// Replaces the text between the markers. `None` if a marker is missing.
fn replaced(text: &str, report: &str) -> Option<String> {
    let (before, rest) = text.split_once(BEGIN)?;
    let (_, after) = rest.split_once(END)?;
    // Aims are for those who tune the code. Readers of the file want the figures.
    let blocks = report.split("\n\n").map(str::trim);
    let figures: Vec<_> = blocks.filter(|block| !block.is_empty() && !block.starts_with("| aim |")).collect();
    Some(format!("{before}{BEGIN}\n\n{}\n\n{END}{after}", figures.join("\n\n")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_text_between_the_markers_is_replaced() {
        let text = format!("above\n{BEGIN}\nold\n{END}\nbelow\n");
        let new = replaced(&text, "new\n\n| aim | met |\n\n").unwrap();
        assert_eq!(new, format!("above\n{BEGIN}\n\nnew\n\n{END}\nbelow\n"));
        assert_eq!(replaced(&new, "new").as_ref(), Some(&new));
        assert_eq!(replaced("no markers", "new"), None);
    }

    #[test]
    fn the_readme_has_the_markers() {
        assert!(replaced(include_str!("../README.md"), "").is_some());
    }
}
