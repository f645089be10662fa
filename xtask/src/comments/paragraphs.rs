//! Finds the paragraphs and list items in the comments of a file, and wraps those that are too wide.

use std::cell::LazyCell;

use proc_macro2::{TokenStream, TokenTree};

use super::words;

/// A line that has only a comment.
struct Line<'a> {
    /// Counted from 1.
    number: usize,
    /// Everything up to the end of `//`, `///` or `//!`.
    slashes: &'a str,
    /// The spaces after the slashes.
    indent: usize,
    /// The marker of a list item with its space, or nothing.
    marker: &'a str,
    text: &'a str,
}

/// Returns the source with wrapped comments, and the numbers that the long lines had.
pub(super) fn wrap(source: &str, width: usize) -> (String, Vec<usize>) {
    let ending = if source.contains("\r\n") { "\r\n" } else { "\n" };
    let in_strings = LazyCell::new(|| lines_in_strings(source.parse().unwrap_or_default()));
    let mut lines: Vec<String> = source.split_inclusive('\n').map(str::to_owned).collect();
    let mut too_long = Vec::new();
    // From the end, so that the numbers of the remaining lines hold.
    for paragraph in paragraphs(source).iter().rev() {
        let long: Vec<_> = paragraph.iter().filter(|line| line.is_too_long(width)).collect();
        if long.is_empty() || in_strings.contains(&paragraph[0].number) {
            continue;
        }
        too_long.extend(long.iter().map(|line| line.number));
        let start = paragraph[0].number - 1;
        lines.splice(start..start + paragraph.len(), [fill(paragraph, width).join(ending) + ending]);
    }
    too_long.sort_unstable();
    (lines.concat(), too_long)
}

fn paragraphs(source: &str) -> Vec<Vec<Line<'_>>> {
    let mut paragraphs: Vec<Vec<Line<'_>>> = Vec::new();
    let mut is_code = false;
    for (line, number) in source.lines().zip(1..) {
        let Some(line) = Line::parse(line, number) else { continue };
        is_code ^= line.text.starts_with("```") || line.text.starts_with("~~~");
        if is_code || !words::is_prose(line.text) {
            continue;
        }
        match paragraphs.last_mut() {
            Some(paragraph) if paragraph.last().is_some_and(|last| line.continues(last)) => {
                paragraph.push(line);
            }
            // A code block without a fence.
            _ if line.indent > 4 && line.marker.is_empty() => {}
            _ => paragraphs.push(vec![line]),
        }
    }
    paragraphs
}

/// The paragraph with as many words in each line as fit.
fn fill(paragraph: &[Line<'_>], width: usize) -> Vec<String> {
    let Line { slashes, indent, marker, .. } = paragraph[0];
    let text = paragraph.iter().map(|line| line.text).collect::<Vec<_>>().join(" ");
    let mut lines: Vec<String> = Vec::new();
    for word in words::split(&text) {
        match lines.last_mut() {
            None => lines.push([slashes, &" ".repeat(indent), marker, word].concat()),
            Some(line) if line.chars().count() + word.chars().count() < width => line.extend([" ", word]),
            Some(_) => lines.push([slashes, &" ".repeat(indent + marker.len()), word].concat()),
        }
    }
    lines
}

/// The lines that begin inside a string. They may look like comments.
fn lines_in_strings(tokens: TokenStream) -> Vec<usize> {
    let lines = |token| match token {
        TokenTree::Group(group) => lines_in_strings(group.stream()),
        TokenTree::Literal(text) => (text.span().start().line + 1..=text.span().end().line).collect(),
        _ => Vec::new(),
    };
    tokens.into_iter().flat_map(lines).collect()
}

impl<'a> Line<'a> {
    fn parse(line: &'a str, number: usize) -> Option<Self> {
        let comment = line.trim_start().strip_prefix("//")?.trim_start_matches(['/', '!']);
        let slashes = &line[..line.len() - comment.len()];
        let indent = comment.len() - comment.trim_start().len();
        let (marker, text) = match comment.trim().split_once(' ') {
            Some((first, _)) if words::is_list_marker(first) => comment.trim().split_at(first.len() + 1),
            _ => ("", comment.trim()),
        };
        Some(Self { number, slashes, indent, marker, text })
    }

    fn continues(&self, last: &Self) -> bool {
        self.number == last.number + 1
            && self.slashes == last.slashes
            && self.marker.is_empty()
            && self.indent == last.indent + last.marker.len()
            // Markdown's hard line break.
            && !last.text.ends_with('\\')
    }

    /// A line that cannot be broken, such as a URL, may have any length.
    fn is_too_long(&self, width: usize) -> bool {
        self.slashes.len() + self.indent + self.marker.len() + self.text.chars().count() > width
            && words::split(self.text).len() > 1
    }
}
