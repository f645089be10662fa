//! Where two values differ.

use std::fmt::{self, Debug};

use erased_serde::Serialize;

use super::noise::{are_alike, looks_like};
use super::tree::Tree;
use super::view::View;
use crate::entry::content::AnyValue;
use crate::entry::type_info::value_as;

/// The most differences that are listed.
const MAX_PARTS: usize = 5;

/// The most characters of a part that are shown.
const SHOWN: usize = 100;

/// Compares the cached value with that of the source.
pub type Compare = &'static Comparer;

/// A way to compare the values of one type.
#[derive(Debug)]
pub enum Comparer {
    /// The program says when they are equal: with `PartialEq` or `audit_by`.
    Exact(fn(&AnyValue, &AnyValue) -> Comparison),
    /// They only have `Serialize` or `Debug`.
    ByView(Show),
}

/// `None` if the value shows nothing to compare.
pub(crate) type Show = fn(&AnyValue) -> Option<View>;

/// The result of a comparison.
#[derive(Debug, PartialEq, Eq)]
pub enum Comparison {
    /// Nothing differs.
    Same,
    /// Only the order in lists or joined strings differs, which may be sets, or the rounding of floats.
    Reordered,
    /// The first parts that differ, if they are known.
    Differs(Vec<Part>),
}

/// A part in which two values differ.
#[derive(Debug, PartialEq, Eq)]
pub struct Part {
    pub(crate) path: String,
    cached: String,
    now: String,
    /// Such as "a time", if the source may not have changed.
    pub(crate) looks_like: Option<&'static str>,
}

impl Part {
    fn new(path: &str, cached: &str, now: &str) -> Self {
        let common = cached.chars().zip(now.chars()).take_while(|(one, other)| one == other).count();
        let skipped = common.saturating_sub(SHOWN / 2);
        let excerpt = |text: &str| {
            let dots = |is_cut| if is_cut { "…" } else { "" };
            let shown: String = text.chars().skip(skipped).take(SHOWN).collect();
            format!("{}{shown}{}", dots(skipped > 0), dots(text.chars().nth(skipped + SHOWN).is_some()))
        };
        Self {
            path: path.to_owned(),
            cached: excerpt(cached),
            now: excerpt(now),
            looks_like: looks_like(cached, now),
        }
    }
}

impl fmt::Display for Part {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: cached {}, source {}", self.path, self.cached, self.now)
    }
}

/// The comparison of `audit_by`.
pub fn compare_by<'a, V: 'static, R: PartialEq + Debug>(
    cached: &'a AnyValue,
    now: &'a AnyValue,
    part: impl Fn(&'a V) -> R,
) -> Comparison {
    match [part(value_as(cached)), part(value_as(now))] {
        [cached, now] if cached == now => Comparison::Same,
        [cached, now] => {
            Comparison::Differs(vec![Part::new("audit_by", &format!("{cached:?}"), &format!("{now:?}"))])
        }
    }
}

impl Comparison {
    /// `None` if a value cannot be serialized.
    pub(crate) fn of(cached: &dyn Serialize, now: &dyn Serialize) -> Option<Self> {
        let bytes = |value| postcard::to_stdvec(value).ok();
        if bytes(cached).is_some_and(|cached| Some(cached) == bytes(now)) {
            return Some(Self::Same);
        }
        Some(Self::of_trees(Tree::of(cached).ok()?, Tree::of(now).ok()?))
    }

    pub(crate) fn of_views(cached: View, now: View) -> Self {
        Self::of_trees(cached.tree, now.tree)
    }

    fn of_trees(mut cached: Tree, mut now: Tree) -> Self {
        let mut parts = Vec::new();
        differ("value", Some(&cached), Some(&now), &mut parts);
        if parts.is_empty() {
            return Self::Same;
        }
        cached.sort();
        now.sort();
        if are_alike(&cached, &now) { Self::Reordered } else { Self::Differs(parts) }
    }

    /// For a value that the source no longer has. It returns something else `instead`.
    pub(crate) fn gone(instead: &str) -> Self {
        Self::Differs(vec![Part::new("value", "a value", instead)])
    }
}

fn differ(path: &str, cached: Option<&Tree>, now: Option<&Tree>, found: &mut Vec<Part>) {
    match (cached, now) {
        _ if found.len() == MAX_PARTS || cached == now => {}
        (Some(Tree::List(cached)), Some(Tree::List(now))) => {
            for at in 0..cached.len().max(now.len()) {
                differ(&format!("{path}[{at}]"), cached.get(at), now.get(at), found);
            }
        }
        (Some(Tree::Parts(name, cached)), Some(Tree::Parts(other, now))) if name == other => {
            let new = now.iter().filter(|(step, _)| part(cached, step).is_none());
            for (step, _) in cached.iter().chain(new) {
                differ(&format!("{path}{step}"), part(cached, step), part(now, step), found);
            }
        }
        _ => {
            // Two whole rows may both contain a time, and differ in more than that.
            let are_leaves =
                [cached, now].iter().all(|tree| matches!(tree, Some(Tree::Leaf(_) | Tree::Float(..))));
            let [cached, now] =
                [cached, now].map(|tree| tree.map_or_else(|| "nothing".to_owned(), Tree::to_string));
            let part = Part::new(path, &cached, &now);
            let looks_like = if are_leaves { part.looks_like } else { None };
            found.push(Part { looks_like, ..part });
        }
    }
}

fn part<'a>(parts: &'a [(String, Tree)], step: &str) -> Option<&'a Tree> {
    parts.binary_search_by_key(&step, |(step, _)| step).ok().map(|at| &parts[at].1)
}

#[cfg(test)]
mod tests {
    use std::collections::HashMap;

    use super::*;

    fn parts(cached: &dyn Serialize, now: &dyn Serialize) -> Vec<String> {
        let Some(Comparison::Differs(parts)) = Comparison::of(cached, now) else { return Vec::new() };
        parts.iter().map(Part::to_string).collect()
    }

    #[test]
    fn only_the_parts_that_differ_are_named() {
        assert_eq!(parts(&Some(1..5), &Some(1..6)), ["value.end: cached 5, source 6"]);
        assert_eq!(
            parts(&(1, vec!["a"]), &(1, vec!["a", "b"])),
            [r#"value.1[1]: cached nothing, source "b""#]
        );
        assert_eq!(parts(&Some(None::<u8>), &None::<u8>), ["value: cached Some(None), source None"]);
        assert_eq!(parts(&vec![0; 99], &vec![1; 99]).len(), MAX_PARTS);
        let [cached, now] = ["old", "new"].map(|word| format!("{0}{word}{0}", "é".repeat(999)));
        let part = parts(&cached, &now).remove(0);
        assert!(part.contains("old") && part.contains("new") && part.chars().count() < 250, "{part}");
    }

    #[test]
    fn order_and_nan_are_no_difference() {
        let map = || (0..99).map(|key| ((key, key), f64::NAN)).collect::<HashMap<_, _>>();
        assert_eq!(Comparison::of(&map(), &map()), Some(Comparison::Same));
        assert_eq!(Comparison::of(&vec![1, 2], &vec![2, 1]), Some(Comparison::Reordered));
    }
}
