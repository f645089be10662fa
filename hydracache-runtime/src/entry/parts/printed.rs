//! Reads the `Debug` text of a value as a [`Tree`], without the parts that say nothing about its source.

use std::fmt::Debug;

use super::bounded_debug::Bounds;
use super::debug_text::{Item, items};
use super::tree::Tree;

/// The longest text that is compared.
const MAX_BYTES: usize = 4 << 20;

/// How the names of types end whose text shows their present state, or a resource of the process.
const STATEFUL: [&str; 15] = [
    "Pool",
    "Connection",
    "Mutex",
    "RwLock",
    "OnceLock",
    "LazyLock",
    "OnceCell",
    "Semaphore",
    "Sender",
    "Receiver",
    "Instant",
    "ThreadId",
    "Listener",
    "Stream",
    "Socket",
];

/// Stands for a part that is not compared.
const LEFT_OUT: &str = "_";

/// The tree of a value, and whether a part is left out of it. `None` if the text is too large, or if nothing
/// remains besides the parts that are left out.
pub(crate) fn tree_of(value: &dyn Debug) -> Option<(Tree, bool)> {
    tree_of_text(&whole_text(value)?)
}

/// The `Debug` text of a value. `None` if it is too large to compare.
pub(crate) fn whole_text(value: &dyn Debug) -> Option<String> {
    let printed = Bounds::of_bytes(MAX_BYTES).text_of(value);
    if printed.is_cut { None } else { Some(printed.text) }
}

/// Like [`tree_of`], for a text whose brackets may still be open.
pub(crate) fn tree_of_text(text: &str) -> Option<(Tree, bool)> {
    let mut reader = Reader::default();
    let mut all = reader.list(items(text));
    let tree = if all.len() == 1 { all.remove(0) } else { Tree::List(all) };
    let is_all_left_out = reader.is_partial && !reader.has_data;
    if is_all_left_out { None } else { Some((tree, reader.is_partial)) }
}

#[derive(Default)]
struct Reader {
    /// A leaf was kept.
    has_data: bool,
    /// A part was left out.
    is_partial: bool,
}

impl Reader {
    /// Reads one item. Its `text` has only the opening bracket of each of its `lists`, as in `User {`.
    fn tree(&mut self, Item { text, mut lists }: Item) -> Tree {
        let text = text.trim();
        // A string is data, even if its content looks like an address.
        if text.starts_with('"') && lists.is_empty() {
            return self.leaf(text);
        }
        let name = text.split(['(', '[', '{', '<']).next().unwrap_or_default().trim();
        let is_left_out = text == ".."
            || has_address(text)
            || lists.first().is_some_and(|fields| is_stateful(name, fields));
        if is_left_out {
            self.is_partial = true;
            return Tree::Leaf(LEFT_OUT.to_owned());
        }
        match (lists.len(), text.strip_suffix('{'), text.strip_suffix('(')) {
            (0, ..) => self.leaf(text),
            (1, ..) if text == "[" => Tree::List(self.list(lists.remove(0))),
            // `User { .. }`, or a map.
            (1, Some(name), _) => self.fields(name.trim(), lists.remove(0)),
            // `Some(..)`, or a tuple.
            (1, _, Some(name)) => numbered(name, self.list(lists.remove(0))),
            // Any other text with brackets, from a `Debug` that is not derived.
            _ => numbered(text, lists.into_iter().map(|list| Tree::List(self.list(list))).collect()),
        }
    }

    fn leaf(&mut self, text: &str) -> Tree {
        self.has_data = true;
        let is_float = text.contains('.') && text.parse::<f64>().is_ok();
        if is_float { Tree::Float(text.to_owned(), false) } else { Tree::Leaf(text.to_owned()) }
    }

    fn list(&mut self, items: Vec<Item>) -> Vec<Tree> {
        items.into_iter().filter(|item| !item.text.is_empty()).map(|item| self.tree(item)).collect()
    }

    /// A struct. Without a `name`, a map or a set.
    fn fields(&mut self, name: &str, items: Vec<Item>) -> Tree {
        let written = items.into_iter().filter(|item| !item.text.is_empty());
        parts(name, written.map(|item| self.field(name, item)).collect())
    }

    /// A field of the struct `name`, an entry of a map or a member of a set, with its step in a path.
    fn field(&mut self, name: &str, item: Item) -> (String, Tree) {
        match item.into_key_and_value() {
            (Some(key), value) if !name.is_empty() && is_field(&key.text) => {
                (format!(".{}", key.text), self.tree(value))
            }
            (Some(key), value) => (format!("[{}]", self.tree(key)), self.tree(value)),
            (None, member) => (format!("[{}]", self.tree(member)), Tree::Leaf("a member".to_owned())),
        }
    }
}

/// A tuple, whose steps are positions. The only member of a wrapper, such as `Some`, gets no step.
fn numbered(name: &str, all: Vec<Tree>) -> Tree {
    let is_wrapper = all.len() == 1;
    let step = |at| if is_wrapper { String::new() } else { format!(".{at}") };
    parts(name, all.into_iter().enumerate().map(|(at, part)| (step(at), part)).collect())
}

fn parts(name: &str, mut parts: Vec<(String, Tree)>) -> Tree {
    parts.sort();
    Tree::Parts(name.to_owned(), parts)
}

fn is_field(text: &str) -> bool {
    !text.starts_with(|c: char| c.is_ascii_digit())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

/// Whether a struct shows its present state or a resource of the process, and no data. `File` is also a usual
/// name of a row, so a file is recognised by the field with its descriptor.
fn is_stateful(name: &str, fields: &[Item]) -> bool {
    let is_descriptor = |field: &Item| field.text.starts_with("fd: ") || field.text.starts_with("handle: 0x");
    STATEFUL.iter().any(|ending| name.ends_with(ending)) || fields.iter().any(is_descriptor)
}

/// Whether the text has `0x` with 5 to 16 digits. Flags have fewer digits than an address, and hashes more.
fn has_address(text: &str) -> bool {
    text.split("0x")
        .skip(1)
        .any(|rest| (5..=16).contains(&rest.bytes().take_while(u8::is_ascii_hexdigit).count()))
}
