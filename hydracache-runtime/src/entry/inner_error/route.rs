//! [`Route`]: where a value may have errors, by the name of its type.

use std::any::type_name;

use crate::base::type_names::{arguments, generic_of_std};

/// A `Result`, or a container with one inside. Pointers have no route of their own, as in serde.
#[derive(Debug)]
pub(super) struct Route {
    is_result: bool,
    /// The route of each part, if it has one. A tuple has its fields as parts, a map its key and its value,
    /// and all others have one.
    parts: Vec<Option<Self>>,
}

impl Route {
    /// `None` if the values of the type with this name can have no error.
    #[inline]
    pub(super) fn of(name: &str) -> Option<Self> {
        // The path is not spelled out, because `std` may move its types.
        let result = type_name::<Result<u8, u8>>();
        let result = &result[..result.len() - "u8, u8>".len()];
        // Each miss asks, so most types must leave here.
        let has_result = name.ends_with(['>', ')', ']']) && name.contains(result);
        if has_result { Self::parse(name.trim_start_matches('&')) } else { None }
    }

    fn parse(name: &str) -> Option<Self> {
        if let Some(fields) = name.strip_prefix('(') {
            return Self::of_container(arguments(fields));
        }
        if let Some(element) = name.strip_prefix('[') {
            return Self::of_container(arguments(element).take(1));
        }
        let (container, rest) = generic_of_std(name)?;
        let mut arguments = arguments(rest);
        match container {
            "Result" => Some(Self { is_result: true, parts: vec![Self::of(arguments.next()?)] }),
            "Arc" | "Box" | "Cow" => Self::of(arguments.next()?),
            "HashMap" | "BTreeMap" => Self::of_container(arguments.take(2)),
            "Option" | "Vec" | "VecDeque" | "LinkedList" | "BinaryHeap" | "HashSet" | "BTreeSet" => {
                Self::of_container(arguments.take(1))
            }
            _ => None,
        }
    }

    fn of_container<'n>(parts: impl Iterator<Item = &'n str>) -> Option<Self> {
        let parts: Vec<_> = parts.map(Self::of).collect();
        if parts.iter().any(Option::is_some) { Some(Self { is_result: false, parts }) } else { None }
    }

    /// How many `Result`s the type has.
    pub(super) fn results(&self) -> usize {
        usize::from(self.is_result) + self.parts.iter().flatten().map(Self::results).sum::<usize>()
    }

    /// The route of the part that serde shows at this position. In a map, keys and values take turns.
    pub(super) fn part(&self, position: usize) -> Option<&Self> {
        self.parts[position % self.parts.len()].as_ref()
    }
}
