//! The type arguments in the key of a generic function, which another release may have in other modules.
//!
//! The key has their whole paths, because `user::Entity` and `post::Entity` must not share values. An
//! invalidation must reach a moved type all the same:
//!
//! - In a second tier, a key also has the marker of its [`portable`] form.
//! - A process that gets a key with an unknown type also invalidates it [`with_own_types`].
//!
//! A name may also stand for several types, as for all closures of a function. A `TypeId` tells them apart,
//! but differs between builds. So it is only a mark in the key, whose value then stays in this process.

use std::sync::atomic::{AtomicBool, Ordering};

use once_cell::race::OnceBox;
use xxhash_rust::xxh3::xxh3_64;

use super::buffer::KeyBuf;
use super::compact::Kind;
use super::definitions::Declared;
use super::function::function_of;
use super::segment::escape_into;
use super::{SegmentWriter, zones};
use crate::base::type_names::without_modules;

/// `::` in a segment.
const SEPARATOR: &str = "%3A%3A";

/// The types that keys of this process have had. The lists only grow, so that a call takes no lock.
static SEEN: [OnceBox<Seen>; 31] = [const { OnceBox::new() }; 31];

#[allow(clippy::inline_always, reason = "a hit writes these into its compact key")]
impl KeyBuf {
    /// Appends the name of the type with this id as a segment.
    #[inline(always)]
    pub(crate) fn push_type(&mut self, name: &'static str, id: u64) {
        let before = self.begin_segment();
        let wants_text = self.add_compact_value(Kind::TYPE, [id]);
        self.end_segment(before);
        if wants_text {
            SegmentWriter::stack(self).escaped(name);
            self.tell_namesakes_apart(name, id);
        }
    }

    /// Appends the name of the type with this id as a mark, see `zones.rs`.
    #[inline(always)]
    pub(crate) fn push_type_mark(&mut self, name: &'static str, id: u64) {
        // The name may also show the parameters of a trait, which the id lacks. It is static, so its address
        // identifies it without a look at its bytes.
        let wants_text = self.add_compact_value(Kind::TYPE, [id ^ name.as_ptr().addr() as u64]);
        if wants_text {
            zones::write_type_mark(name, &mut |piece| self.push_raw(piece));
            self.tell_namesakes_apart(name, id);
        }
    }

    /// Appends the id of a type if its name does not identify it.
    fn tell_namesakes_apart(&mut self, name: &'static str, id: u64) {
        let is_ambiguous = remember(name, id);
        if is_ambiguous {
            zones::write_local_mark(id, &mut |piece| self.push_raw(piece));
        }
    }
}

/// A type that a key of this process has had.
struct Seen {
    name: &'static str,
    /// The id of the first type with this name.
    id: u64,
    /// Whether the name stands for several types. The first type is right with either value, so this needs no
    /// ordering.
    is_ambiguous: AtomicBool,
    /// The escaped name, as keys have it.
    segment: String,
    /// The segment without modules.
    portable: String,
    next: OnceBox<Seen>,
}

impl Seen {
    #[cold]
    fn new(name: &'static str, id: u64) -> Self {
        let mut segment = String::new();
        escape_into(name, |piece| segment.push_str(piece));
        let portable = without_modules(&segment, SEPARATOR);
        Self { name, id, is_ambiguous: has_closure(name).into(), segment, portable, next: OnceBox::new() }
    }

    fn all() -> impl Iterator<Item = &'static Self> {
        SEEN.iter().flat_map(|list| std::iter::successors(list.get(), |seen| seen.next.get()))
    }

    fn has(segment: &str) -> bool {
        Self::all().any(|seen| seen.segment == segment)
    }
}

/// Whether a type is or contains a closure or an async block. A type that is declared inside one has a name.
fn has_closure(name: &str) -> bool {
    name.split("{{closure}}").skip(1).any(|rest| !rest.starts_with("::"))
}

/// Adds a type to [`SEEN`] if it is new. Call it before a key with this type is used, or an invalidation from
/// another release could miss the entry.
///
/// Returns whether its name is ambiguous. From then on that holds for the first type of the name too, because
/// another process may have met them in the other order.
pub(super) fn remember(name: &'static str, id: u64) -> bool {
    let new = || Box::new(Seen::new(name, id));
    let mut seen = SEEN[name.len() % SEEN.len()].get_or_init(new);
    // Equal names usually have one address, which spares a call the comparison of the texts.
    while !std::ptr::eq(seen.name, name) && seen.name != name {
        seen = seen.next.get_or_init(new);
    }
    let is_ambiguous = seen.is_ambiguous.load(Ordering::Relaxed);
    if !is_ambiguous && seen.id != id {
        seen.is_ambiguous.store(true, Ordering::Relaxed);
        return true;
    }
    is_ambiguous
}

/// The first segment of a key, its types, each after a `:`, and the rest. The key may lack its version.
pub(crate) fn split(key: &str) -> (&str, &str, &str) {
    let (first, rest) = key.split_at(key.find(':').unwrap_or(key.len()));
    let versions = Declared::all(xxh3_64(function_of(first).unwrap_or(first).as_bytes()));
    let count = versions.map(|function| function.type_parameters).max().unwrap_or(0);
    // Each type follows a `:`, so the next `:` after `count` of them begins the rest.
    let end_of_types = rest.match_indices(':').nth(count).map_or(rest.len(), |(at, _)| at);
    let (types, rest) = rest.split_at(end_of_types);
    (first, types, rest)
}

/// The key without the modules of its types. `None` if it has none.
pub(crate) fn portable(key: &str) -> Option<String> {
    let (first, types, rest) = split(key);
    if !types.contains(SEPARATOR) {
        return None;
    }
    Some([first, &without_modules(types, SEPARATOR), rest].concat())
}

/// Whether this process may write the same key with other modules.
pub(crate) fn may_have_moved(key: &str) -> bool {
    let (_, types, _) = split(key);
    types.split(':').any(|segment| segment.contains(SEPARATOR) && !Seen::has(segment))
}

/// The other keys of this process that a key of another one may mean.
///
/// Replaces each type of a key by each type of this process that differs only in its modules, in all
/// combinations. Returns nothing if this process has seen all types of the key as they are.
pub(crate) fn with_own_types(key: &str) -> Vec<String> {
    let (first, types, rest) = split(key);
    if types.split(':').skip(1).all(Seen::has) {
        return Vec::new();
    }
    let mut heads = vec![first.to_owned()];
    for segment in types.split(':').skip(1) {
        let portable = without_modules(segment, SEPARATOR);
        let own = Seen::all().filter(|seen| seen.portable == portable);
        heads = own.flat_map(|seen| heads.iter().map(|head| format!("{head}:{}", seen.segment))).collect();
    }
    heads.into_iter().map(|head| head + rest).collect()
}
