//! A value as a tree of strings, in which two values can be compared part by part.
//!
//! A format such as JSON would not do: it loses non-string keys, `NaN`, and nested options.

use std::fmt;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Tree {
    Leaf(String),
    /// The text of a float, and whether it is an `f32`.
    Float(String, bool),
    List(Vec<Tree>),
    /// The name of a variant, or none, and the parts by their step in a path, such as `.name`. They are
    /// sorted, so the order of a map means nothing.
    Parts(String, Vec<(String, Tree)>),
}

impl Tree {
    /// Whether `Debug` has shown a struct with this name and exactly these fields.
    pub(crate) fn has_struct(&self, name: &str, fields: &[&str]) -> bool {
        // The only field of a tuple struct has no step.
        let is_field = |step: &str| fields.contains(&step.strip_prefix('.').unwrap_or("0"));
        let mut pending = vec![self];
        while let Some(tree) = pending.pop() {
            match tree {
                Self::Parts(own, parts) => {
                    if own == name
                        && parts.len() == fields.len()
                        && parts.iter().all(|(step, _)| is_field(step))
                    {
                        return true;
                    }
                    pending.extend(parts.iter().map(|(_, part)| part));
                }
                Self::List(items) => pending.extend(items),
                Self::Leaf(_) | Self::Float(..) => {}
            }
        }
        false
    }

    /// Sorts all lists. serde does not say which of them are sets.
    pub(crate) fn sort(&mut self) {
        match self {
            Self::Leaf(_) | Self::Float(..) => {}
            Self::Parts(_, parts) => parts.iter_mut().for_each(|(_, part)| part.sort()),
            Self::List(items) => {
                items.iter_mut().for_each(Self::sort);
                items.sort();
            }
        }
    }
}

impl fmt::Display for Tree {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Leaf(text) | Self::Float(text, _) => f.write_str(text),
            Self::List(items) => {
                write!(f, "[{}]", items.iter().map(Self::to_string).collect::<Vec<_>>().join(", "))
            }
            Self::Parts(name, parts) => {
                write!(f, "{name}({})", parts.iter().map(named).collect::<Vec<_>>().join(", "))
            }
        }
    }
}

/// The text of a part, after its name if it has one.
fn named((step, part): &(String, Tree)) -> String {
    match step.trim_start_matches('.') {
        "" => part.to_string(),
        name => format!("{name}: {part}"),
    }
}
