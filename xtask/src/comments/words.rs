//! Where a line of Markdown may be broken without changing its meaning.

/// Splits at spaces, but not inside links and inline code, and not before a word that would begin a block.
pub(super) fn split(text: &str) -> Vec<&str> {
    let mut words = Vec::new();
    let (mut start, mut protected_until) = (0, 0);
    for (at, character) in text.char_indices() {
        let rest = &text[at..];
        match character {
            _ if at < protected_until => {}
            '`' => protected_until = at + length_of_code(rest),
            '[' => protected_until = at + length_of_brackets(rest),
            ' ' if may_begin_a_line(&rest[1..]) => {
                words.push(text[start..at].trim_end());
                start = at + 1;
            }
            _ => {}
        }
    }
    words.push(&text[start..]);
    words
}

/// `false` for empty lines, rules, tables, headings, quotations, fences and the targets of links.
pub(super) fn is_prose(line: &str) -> bool {
    let first = first_word(line);
    // With more than one word after the colon, it is a sentence.
    let is_link_target = line.starts_with('[')
        && line[length_of_brackets(line)..].strip_prefix(": ").is_some_and(|target| !target.contains(' '));
    !(is_link_target
        || first.chars().all(|character| "#-=".contains(character))
        || ["|", ">", "```", "~~~"].iter().any(|start| first.starts_with(start)))
}

pub(super) fn is_list_marker(word: &str) -> bool {
    matches!(word, "-" | "*" | "+")
        || word.strip_suffix(['.', ')']).is_some_and(|number| number.parse::<u32>().is_ok())
}

fn may_begin_a_line(text: &str) -> bool {
    is_prose(text) && !is_list_marker(first_word(text))
}

fn first_word(text: &str) -> &str {
    text.split_once(' ').map_or(text, |(first, _)| first)
}

/// Inline code ends with as many backticks as it begins with.
fn length_of_code(text: &str) -> usize {
    let (ticks, code) = text.split_at(text.len() - text.trim_start_matches('`').len());
    ticks.len() + code.find(ticks).map_or(0, |end| end + ticks.len())
}

/// The bytes up to the matching bracket, or 0 if there is none.
fn length_of_brackets(text: &str) -> usize {
    let mut depth = 0;
    let end = text.bytes().position(|byte| {
        depth += i32::from(byte == b'[') - i32::from(byte == b']');
        depth == 0
    });
    end.map_or(0, |end| end + 1)
}
