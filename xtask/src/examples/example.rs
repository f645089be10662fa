//! The source of one example in one release.

use std::fs;
use std::path::{Path, PathBuf};

use crate::workspace;

pub(super) struct Example {
    pub(super) release: String,
    pub(super) name: String,
    pub(super) main: PathBuf,
    /// All its files, without layout and lines of comments.
    pub(super) code: String,
    /// What the tests of its release expect.
    pub(super) last_line: Option<String>,
}

impl Example {
    /// The last line of an example is the first of `texts` that begins with its name and a colon.
    pub(super) fn all_in(folder: &Path, release: &str, texts: &[&str]) -> anyhow::Result<Vec<Self>> {
        let mut all = Vec::new();
        for entry in fs::read_dir(folder)? {
            let path = entry?.path();
            let name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
            let (main, files) = match path.extension() {
                None if path.is_dir() => (path.join("main.rs"), workspace::files(&path, "rs")?),
                Some(extension) if extension == "rs" => (path.clone(), vec![path]),
                _ => continue,
            };
            let code = code_of(&files.iter().map(fs::read_to_string).collect::<Result<String, _>>()?);
            let last_line = texts.iter().find(|text| text.starts_with(&format!("{name}: ")));
            let last_line = last_line.map(ToString::to_string);
            all.push(Self { release: release.to_owned(), name, main, code, last_line });
        }
        all.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(all)
    }

    pub(super) fn label(&self) -> String {
        format!("{}/{}", self.release, self.name)
    }
}

fn code_of(source: &str) -> String {
    let lines = source.lines().filter(|line| !line.trim_start().starts_with("//"));
    // rustfmt adds a comma to a list that it wraps.
    lines
        .flat_map(str::split_whitespace)
        .collect::<String>()
        .replace(",)", ")")
        .replace(",}", "}")
        .replace(",]", "]")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edited_assertion_is_new_code_and_an_edited_comment_is_not() {
        let old = code_of("// Two loads.\nassert_eq!(loads, 2);");
        assert_eq!(old, code_of("assert_eq!(\n    // Twice.\n    loads,\n    2,\n);"));
        assert_ne!(old, code_of("// Two loads.\nassert_eq!(loads, 3);"));
    }
}
