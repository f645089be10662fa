//! Finds the line of a mistake where the parser and the rules know only one nearby.

use super::Mistake;

/// The first bracket that is never closed. The parser notices that only some lines later.
///
/// Brackets in texts count too, so ask only about a document whose syntax is wrong.
pub(super) fn unclosed_bracket(text: &str) -> Option<Mistake> {
    let mut open = Vec::new();
    for (line, content) in (1..).zip(text.lines()) {
        for letter in content.chars() {
            match (letter, open.last()) {
                ('{' | '[', _) => open.push((line, letter)),
                ('}', Some((_, '{'))) | (']', Some((_, '['))) => _ = open.pop(),
                ('}' | ']', Some(&(opened, bracket))) => return Some(unclosed(opened, bracket)),
                _ => {}
            }
        }
    }
    // In JSON, each later `}` closes the mapping before its own, so the outermost says nothing.
    let is_whole_document = open.len() == 1 && text.trim_start().starts_with('{');
    open.pop().filter(|_| !is_whole_document).map(|(line, bracket)| unclosed(line, bracket))
}

fn unclosed(line: u64, bracket: char) -> Mistake {
    let closing = if bracket == '{' { '}' } else { ']' };
    Mistake { line, text: format!("the `{bracket}` in this line is never closed; add `{closing}`") }
}

/// Moves a mistake from the first line of a step or of the setup to the field that its message quotes.
pub(super) fn at_its_field(mistake: Mistake, text: &str) -> Mistake {
    let mut lines = (1..).zip(text.lines()).skip_while(|(line, _)| *line < mistake.line).peekable();
    let depth = lines.peek().map_or(0, |(_, first)| first.len() - first.trim_start_matches([' ', '-']).len());
    let is_inside =
        |content: &str| content.trim().is_empty() || content.len() - content.trim_start().len() >= depth;
    let part: Vec<_> =
        lines.take_while(|(line, content)| *line == mistake.line || is_inside(content)).collect();

    // What follows a `;` is the fix, which quotes other words.
    let cause = mistake.text.split(';').next().unwrap_or_default();
    let quoted: Vec<_> = cause.split('`').skip(1).step_by(2).collect();
    let line_with = |wanted: &str| part.iter().find(|(_, content)| words(content).any(|word| word == wanted));
    let as_field = quoted.iter().find_map(|word| line_with(&format!("{word}:")));
    let found = as_field.or_else(|| quoted.iter().find_map(|word| line_with(word)));
    Mistake { line: found.map_or(mistake.line, |(line, _)| *line), ..mistake }
}

fn words(line: &str) -> impl Iterator<Item = &str> {
    line.split([' ', '{', '}', '[', ']', ',', '"'])
}
