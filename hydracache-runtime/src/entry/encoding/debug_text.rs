//! Compares two `Debug` strings, whatever the order of their maps and sets.

use crate::base::sort::sort_by;

/// Brackets that are deeper than this are plain text.
const MAX_DEPTH: usize = 300;

/// What stands between two commas: text, and the lists in its brackets.
#[derive(Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Item {
    /// With the opening bracket of each list.
    pub(crate) text: String,
    pub(crate) lists: Vec<Vec<Item>>,
}

/// The names of the fields on the way to the first difference, such as `owner.password`. `None` if there is
/// no difference. The result contains no data, because it is logged.
pub(super) fn difference(one: &str, other: &str) -> Option<String> {
    if one == other {
        return None;
    }
    let [one, other] = [one, other].map(items);
    let mut path = Vec::new();
    differ(&one, &other, &mut path);
    (one != other).then(|| path.join("."))
}

/// Whether the text shows the struct `name` with more than the `count` fields that serde writes, and these
/// with empty values. A mask such as `"***"` is not empty. `written` has the names that serde uses.
pub(super) fn shows_empty_extras(text: &str, name: &str, (written, count): (&[&str], usize)) -> bool {
    let Some(items) = fields_of(text, name) else { return false };
    let letters = |name: &str| name.replace(['_', '-'], "").to_ascii_lowercase();
    let is_written =
        |item| field(item).is_some_and(|name| written.iter().any(|it| letters(it) == letters(name)));
    let empty = items.iter().filter(|item| !is_written(item) && is_empty(item)).count();
    items.len() > count && empty >= items.len() - count && items.iter().all(|item| item.text.trim() != "..")
}

/// The fields of the first struct with this name.
fn fields_of(text: &str, name: &str) -> Option<Vec<Item>> {
    let mut words = text.match_indices(name).filter(|(at, _)| !text[..*at].ends_with(char::is_alphanumeric));
    words.find_map(|(at, _)| {
        let mut rest = text[at + name.len()..].trim_start().chars();
        let close = closing(rest.next()?)?;
        Some(list(&mut rest.as_str(), Some(close), 0))
    })
}

fn is_empty(item: &Item) -> bool {
    const EMPTY: [&str; 9] = ["", "None", "Null", "false", "0", "0.0", "0ns", "\"\"", "<uninit>"];
    if item.lists.is_empty() {
        let value = &item.text[field(item).map_or(0, |name| name.len() + 1)..];
        return EMPTY.contains(&value.trim());
    }
    item.lists.iter().flatten().all(is_empty)
}

pub(crate) fn items(mut text: &str) -> Vec<Item> {
    list(&mut text, None, 0)
}

impl Item {
    /// The name of a field or the key of a map, if it has one, and the value.
    pub(crate) fn into_key_and_value(mut self) -> (Option<Self>, Self) {
        let (mut at, mut lists) = (0, 0);
        while let Some(next) = self.text[at..].chars().next() {
            if let Some(text) = self.text[at..].strip_prefix(": ") {
                let value =
                    Self { text: text.to_owned(), lists: self.lists.split_off(lists.min(self.lists.len())) };
                self.text.truncate(at);
                return (Some(self), value);
            }
            lists += usize::from(closing(next).is_some());
            at += quoted_length(&self.text[at..]).unwrap_or(next.len_utf8());
        }
        (None, self)
    }
}

/// Reads items up to the closing bracket. Those in braces are sorted.
fn list(rest: &mut &str, close: Option<char>, depth: usize) -> Vec<Item> {
    let (mut items, mut item) = (Vec::new(), Item::default());
    while let Some(next) = rest.chars().next() {
        let (token, after) = rest.split_at(quoted_length(rest).unwrap_or(next.len_utf8()));
        *rest = after;
        match next {
            _ if Some(next) == close => break,
            ',' => items.push(std::mem::take(&mut item)),
            ' ' if item.text.is_empty() => {}
            _ => item.text.push_str(token),
        }
        if depth < MAX_DEPTH
            && let Some(close) = closing(next)
        {
            item.lists.push(list(rest, Some(close), depth + 1));
        }
    }
    items.push(item);
    if close == Some('}') {
        sort_by(&mut items, Ord::cmp);
    }
    items
}

fn closing(bracket: char) -> Option<char> {
    [('(', ')'), ('[', ']'), ('{', '}')]
        .into_iter()
        .find(|(open, _)| *open == bracket)
        .map(|(_, close)| close)
}

/// The length of the string or character with which the text begins.
fn quoted_length(text: &str) -> Option<usize> {
    let mut chars = text.char_indices();
    let quote = chars.next().map(|(_, quote)| quote).filter(|quote| matches!(quote, '"' | '\''))?;
    while let Some((at, next)) = chars.next() {
        match next {
            '\\' => _ = chars.next(),
            _ if next == quote => return Some(at + 1),
            // Longer than any character, so it is an apostrophe.
            _ if quote == '\'' && at > 12 => break,
            _ => {}
        }
    }
    None
}

fn differ<'a>(one: &'a [Item], other: &'a [Item], path: &mut Vec<&'a str>) {
    let Some((one, other)) = one.iter().zip(other).find(|(one, other)| one != other) else { return };
    // Only the fields of a struct have the same name on both sides. The key of a map is data.
    path.extend(field(one).filter(|name| field(other) == Some(name)));
    if let Some((one, other)) = one.lists.iter().zip(&other.lists).find(|(one, other)| one != other) {
        differ(one, other, path);
    }
}

fn field(item: &Item) -> Option<&str> {
    let (name, _) = item.text.split_once(": ")?;
    let is_name = name.chars().all(|c| c.is_alphanumeric() || c == '_');
    (is_name && name.starts_with(|c: char| !c.is_numeric())).then_some(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_order_in_braces_is_ignored() {
        assert_eq!(difference(r#"A { s: {"}, \"", 'x', '}'} }"#, r#"A { s: {'}', "}, \"", 'x'} }"#), None);
        assert_eq!(difference("{1: {2, 3}, 4: {}}", "{4: {}, 1: {3, 2}}"), None);
        assert_eq!(difference("[1, 2]", "[2, 1]").as_deref(), Some(""));
        assert_eq!(difference(r#""{1, 2}""#, r#""{2, 1}""#).as_deref(), Some(""));
        assert!(difference("{1: 2, 3: 4}", "{1: 4, 3: 2}").is_some());
    }

    #[test]
    fn the_path_has_fields_and_no_data() {
        let text =
            |pin| format!(r#"Some(Team {{ id: 1, users: {{"ada": User {{ name: "a", pin: {pin} }}}} }})"#);
        assert_eq!(difference(&text(1234), &text(0)).as_deref(), Some("users.pin"));
    }

    #[test]
    fn any_text_is_compared() {
        for text in ["{".repeat(100_000), "it's \"open".to_owned(), ")]}é".to_owned()] {
            assert!(difference(&text, &format!("{text}x")).is_some());
        }
    }
}
