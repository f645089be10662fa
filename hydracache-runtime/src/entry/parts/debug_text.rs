//! Compares two `Debug` strings, whatever the order of their maps and sets.

/// Brackets that are deeper than this are plain text.
const MAX_DEPTH: usize = 300;

/// What stands between two commas: text, and the lists in its brackets.
#[derive(Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Item {
    /// The text outside the lists, with the opening bracket of each list.
    pub(crate) text: String,
    pub(crate) lists: Vec<Vec<Item>>,
}

/// How a list without brackets or quotes inside is parsed. An item for each byte of a file would take a
/// hundred times its memory.
#[derive(Clone, Copy, PartialEq)]
enum Numbers {
    Separate,
    AsOneItem,
}

/// The names of the fields on the way to the first difference, such as `owner.password`. `None` if there is
/// no difference. The result contains no data, because it is logged.
pub(crate) fn difference(mut one: &str, mut other: &str) -> Option<String> {
    if one == other {
        return None;
    }
    let one = list(&mut one, None, 0, Numbers::AsOneItem);
    let other = list(&mut other, None, 0, Numbers::AsOneItem);
    // The texts may differ only in the order of a map or a set.
    if one == other {
        return None;
    }
    let mut path = Vec::new();
    add_path_to_difference(&one, &other, &mut path);
    Some(path.join("."))
}

/// Whether the text shows the struct `name` with more than the `count` fields that serde writes, and these
/// with empty values. A mask such as `"***"` is not empty. `written` has the names that serde uses.
pub(crate) fn shows_empty_extras(text: &str, name: &str, written: &[&str], count: usize) -> bool {
    let Some(items) = fields_of(text, name) else { return false };
    // `finish_non_exhaustive` prints `..` in place of the fields that it hides.
    let hides_fields = items.iter().any(|item| item.text.trim() == "..");
    if hides_fields || items.len() <= count {
        return false;
    }
    let empty_extras = items.iter().filter(|item| !is_written(item, written) && is_empty(item)).count();
    empty_extras >= items.len() - count
}

/// Whether the item is a field with one of the `written` names.
fn is_written(item: &Item, written: &[&str]) -> bool {
    let Some(name) = field(item) else { return false };
    written.iter().any(|of_serde| letters(of_serde) == letters(name))
}

/// A name without what `#[serde(rename_all)]` changes.
fn letters(name: &str) -> String {
    name.replace(['_', '-'], "").to_ascii_lowercase()
}

/// The fields of the first struct with this name.
fn fields_of(text: &str, name: &str) -> Option<Vec<Item>> {
    for (at, _) in text.match_indices(name) {
        let is_end_of_longer_name = text[..at].ends_with(char::is_alphanumeric);
        if is_end_of_longer_name {
            continue;
        }
        let mut rest = text[at + name.len()..].trim_start().chars();
        if let Some(close) = rest.next().and_then(closing) {
            return Some(list(&mut rest.as_str(), Some(close), 0, Numbers::Separate));
        }
    }
    None
}

/// Whether the value looks like the default of its type. A value with brackets does if all its parts do.
fn is_empty(item: &Item) -> bool {
    const EMPTY: [&str; 9] = ["", "None", "Null", "false", "0", "0.0", "0ns", "\"\"", "<uninit>"];
    if item.lists.is_empty() {
        let after_name = field(item).map_or(0, |name| name.len() + 1);
        let value = &item.text[after_name..];
        return EMPTY.contains(&value.trim());
    }
    item.lists.iter().flatten().all(is_empty)
}

/// Parses a whole `Debug` text.
pub(crate) fn items(mut text: &str) -> Vec<Item> {
    list(&mut text, None, 0, Numbers::Separate)
}

impl Item {
    /// Splits the item at its first `: ` outside of quotes: into the name of a field or the key of a map, if
    /// it has one, and the value.
    pub(crate) fn into_key_and_value(mut self) -> (Option<Self>, Self) {
        let mut at = 0;
        let mut lists_in_key = 0;
        while let Some(next) = self.text[at..].chars().next() {
            if let Some(text) = self.text[at..].strip_prefix(": ") {
                let lists = self.lists.split_off(lists_in_key.min(self.lists.len()));
                let value = Self { text: text.to_owned(), lists };
                self.text.truncate(at);
                return (Some(self), value);
            }
            if closing(next).is_some() {
                lists_in_key += 1;
            }
            at += quoted_length(&self.text[at..]).unwrap_or(next.len_utf8());
        }
        (None, self)
    }
}

/// Reads items up to the closing bracket, and moves `rest` past it. Items in braces are sorted, because equal
/// maps and sets may print their members in different orders.
fn list(rest: &mut &str, close: Option<char>, depth: usize, numbers: Numbers) -> Vec<Item> {
    if numbers == Numbers::AsOneItem
        && close == Some(']')
        && let Some(end) = rest.find(['[', ']', '(', '{', '"', '\''])
        && let Some(after) = rest[end..].strip_prefix(']')
    {
        let text = rest[..end].to_owned();
        *rest = after;
        return vec![Item { text, lists: Vec::new() }];
    }
    let mut items = Vec::new();
    let mut item = Item::default();
    while let Some(next) = rest.chars().next() {
        // A quoted string is one token, so the commas and brackets in it mean nothing.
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
            item.lists.push(list(rest, Some(close), depth + 1, numbers));
        }
    }
    items.push(item);
    if close == Some('}') {
        items.sort();
    }
    items
}

/// The bracket that closes this one. Returns `None` for any character that opens none.
fn closing(bracket: char) -> Option<char> {
    match bracket {
        '(' => Some(')'),
        '[' => Some(']'),
        '{' => Some('}'),
        _ => None,
    }
}

/// The length of the string or character with which the text begins.
fn quoted_length(text: &str) -> Option<usize> {
    let mut chars = text.char_indices();
    let Some((_, quote @ ('"' | '\''))) = chars.next() else { return None };
    while let Some((at, next)) = chars.next() {
        match next {
            '\\' => _ = chars.next(),
            _ if next == quote => return Some(at + 1),
            // No character is printed this long, so the quote was an apostrophe.
            _ if quote == '\'' && at > 12 => break,
            _ => {}
        }
    }
    None
}

/// Follows the first items that differ, and adds the names of their fields to `path`.
fn add_path_to_difference<'a>(one: &'a [Item], other: &'a [Item], path: &mut Vec<&'a str>) {
    let Some((one, other)) = one.iter().zip(other).find(|(one, other)| one != other) else { return };
    // Only the fields of a struct have the same name on both sides. The key of a map is data.
    if let Some(name) = field(one)
        && field(other) == Some(name)
    {
        path.push(name);
    }
    if let Some((one, other)) = one.lists.iter().zip(&other.lists).find(|(one, other)| one != other) {
        add_path_to_difference(one, other, path);
    }
}

/// The name of the field, if the item begins with an identifier and a colon.
fn field(item: &Item) -> Option<&str> {
    let (name, _) = item.text.split_once(": ")?;
    let is_word = name.chars().all(|c| c.is_alphanumeric() || c == '_');
    let is_identifier = is_word && name.starts_with(|c: char| !c.is_numeric());
    if is_identifier { Some(name) } else { None }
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
    fn a_list_of_numbers_is_compared_as_one_item() {
        let text = |map, last| format!("A {{ map: {{{map}}}, body: [1, 2, {last}], end: [[1], \"]\"] }}");
        assert_eq!(difference(&text("1, 2", 3), &text("2, 1", 3)), None);
        assert_eq!(difference(&text("1, 2", 3), &text("2, 1", 4)).as_deref(), Some("body"));
        assert_eq!(list(&mut "[1, 2, 3]", None, 0, Numbers::AsOneItem)[0].lists[0].len(), 1);
    }

    #[test]
    fn any_text_is_compared() {
        for text in ["{".repeat(100_000), "it's \"open".to_owned(), ")]}é".to_owned()] {
            assert!(difference(&text, &format!("{text}x")).is_some());
        }
    }
}
