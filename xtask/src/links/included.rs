//! Finds the Markdown pages that a source file includes in its documentation.

/// A page that rustdoc shows.
pub(super) struct Included<'a> {
    /// Relative to the folder of the source file.
    pub(super) path: &'a str,
    /// The documentation comment before it. The first definition of a link wins, so those in here do.
    pub(super) preamble: String,
}

/// The pages that `#[doc = include_str!(..)]` names, as an outer or an inner attribute.
pub(super) fn pages(source: &str) -> Vec<Included<'_>> {
    let (mut pages, mut preamble) = (Vec::new(), String::new());
    for line in source.lines().map(str::trim) {
        if let Some(comment) = line.strip_prefix("///").or_else(|| line.strip_prefix("//!")) {
            preamble.extend([comment.trim_start(), "\n"]);
            continue;
        }
        let preamble = std::mem::take(&mut preamble);
        let rest = line.trim_start_matches(['#', '!']).strip_prefix("[doc = include_str!(\"");
        pages.extend(rest.and_then(|rest| rest.split('"').next()).map(|path| Included { path, preamble }));
    }
    pages
}
