//! Writes the table between two marker comments in `benches/results.md`.

use std::fs;
use std::path::Path;

const BEGIN: &str =
    "<!-- begin: written by `cargo run --release -p hydracache-benches --bin inputs -- --write` -->";
const END: &str = "<!-- end -->";

pub(crate) fn write(table: &str) -> Result<(), String> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("results.md");
    let shown = path.display();
    let text = fs::read_to_string(&path).map_err(|error| format!("cannot read {shown}: {error}"))?;
    let text = replaced(&text, table).ok_or_else(|| format!("{shown} needs `{BEGIN}` and `{END}`"))?;
    fs::write(&path, text).map_err(|error| format!("cannot write {shown}: {error}"))
}

/// `None` if a marker is missing.
fn replaced(text: &str, table: &str) -> Option<String> {
    let (before, rest) = text.split_once(BEGIN)?;
    let (_, after) = rest.split_once(END)?;
    Some(format!("{before}{BEGIN}\n\n{table}\n\n{END}{after}"))
}
