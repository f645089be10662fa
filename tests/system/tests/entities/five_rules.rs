//! Seeded reads, tags and writes. A value may be stale only after a false promise, or if its type hides its
//! rows. A true promise must save the load.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;

use fastrand::Rng;
use hydracache::prelude::*;

#[derive(Debug, Clone, Copy, PartialEq, HydraCacheEntity)]
#[hydracache(entity = "diver", collection = "divers")]
struct Diver {
    #[hydracache(id)]
    id: u64,
    club: u64,
    depth: u64,
}

/// Stands in where a type needs a row, and the query has found none.
const NOBODY: Diver = Diver { id: 99, club: 0, depth: 0 };

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "dive_club", collection = "dive_clubs")]
struct Club(#[hydracache(id)] u64, Vec<Diver>);

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "dive_record")]
struct Record(#[hydracache(id)] u64, Diver);

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "dive_coach")]
struct Coach(#[hydracache(id)] u64, Option<Diver>);

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "dive_log")]
struct Log(#[hydracache(id)] u64, Page<Diver>);

#[derive(Clone)]
struct Page<T>(Vec<T>);

#[derive(Clone)]
struct Plain(Vec<Diver>);

#[derive(Default)]
struct Table {
    rows: RefCell<BTreeMap<u64, Diver>>,
    loads: Cell<u64>,
}

#[derive(Debug, Clone, Copy)]
enum Filter {
    All,
    Id(u64),
    Club(u64),
    Deeper(u64),
}

impl Table {
    /// The deepest first.
    fn select(&self, filter: Filter) -> Vec<Diver> {
        let mut rows: Vec<_> = self.rows.borrow().values().copied().collect();
        rows.retain(|row| match filter {
            Filter::All => true,
            Filter::Id(id) => row.id == id,
            Filter::Club(club) => row.club == club,
            Filter::Deeper(depth) => row.depth > depth,
        });
        rows.sort_by_key(|row| std::cmp::Reverse(row.depth));
        rows
    }
}

/// How a type holds divers.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Holds {
    /// One, or a `None` or an error.
    One,
    List,
    /// The entity with this name has them in a field.
    OneInside(&'static str),
    OptionInside(&'static str),
    ListInside(&'static str),
    /// The type names them, in the entity with this name if there is one.
    Named(Option<&'static str>),
    Hidden,
}

#[derive(Debug)]
struct Shape {
    name: &'static str,
    holds: Holds,
    cached: fn(&Table, &Read) -> Vec<Diver>,
    uncached: fn(Vec<Diver>) -> Vec<Diver>,
}

#[derive(Debug)]
enum Only {
    Unset,
    Rows,
    Tags([&'static str; 2]),
}

#[derive(Debug)]
struct Read {
    number: u64,
    shape: &'static Shape,
    filter: Filter,
    tags: [&'static str; 2],
    only: Only,
}

/// For each type: a function for each form of `only`. `$make` builds a value from rows, and `$rows` undoes
/// that.
macro_rules! shapes {
    ($($name:ident: $type:ty, $holds:expr, $make:expr, $rows:expr;)*) => {
        $(mod $name {
            use super::*;

            pub(super) const MAKE: fn(Vec<Diver>) -> $type = $make;
            pub(super) const ROWS: fn($type) -> Vec<Diver> = $rows;

            fn load(table: &Table, read: &Read) -> $type {
                table.loads.set(table.loads.get() + 1);
                MAKE(table.select(read.filter))
            }

            #[cached(key = "{read.number}", skip(table), tags = [read.tags[0], read.tags[1]])]
            fn unset(table: &Table, read: &Read) -> $type {
                load(table, read)
            }

            #[cached(key = "{read.number}", skip(table), only = [], tags = [read.tags[0], read.tags[1]])]
            fn rows(table: &Table, read: &Read) -> $type {
                load(table, read)
            }

            #[cached(
                key = "{read.number}",
                skip(table, only),
                only = [only[0], only[1]],
                tags = [read.tags[0], read.tags[1]]
            )]
            fn tags(table: &Table, read: &Read, only: &[&'static str; 2]) -> $type {
                load(table, read)
            }

            pub(super) fn call(table: &Table, read: &Read) -> Vec<Diver> {
                ROWS(match &read.only {
                    Only::Unset => unset(table, read),
                    Only::Rows => rows(table, read),
                    Only::Tags(only) => tags(table, read, only),
                })
            }
        })*

        static SHAPES: &[Shape] = &[$(Shape {
            name: stringify!($name),
            holds: $holds,
            cached: $name::call,
            uncached: |rows| $name::ROWS($name::MAKE(rows)),
        }),*];
    };
}

fn first(rows: &[Diver]) -> Option<Diver> {
    rows.first().copied()
}

shapes! {
    one: Option<Diver>, Holds::One, |rows| first(&rows), Vec::from_iter;
    list: Vec<Diver>, Holds::List, |rows| rows, |rows| rows;
    club: Club, Holds::ListInside("dive_club"), |rows| Club(1, rows), |club| club.1;
    coach: Coach, Holds::OptionInside("dive_coach"), |rows| Coach(1, first(&rows)), |coach| Vec::from_iter(coach.1);
    record: Record, Holds::OneInside("dive_record"), |rows| Record(1, first(&rows).unwrap_or(NOBODY)), |record| vec![record.1];
    page: Page<Diver>, Holds::Named(None), Page, |page| page.0;
    log: Log, Holds::Named(Some("dive_log")), |rows| Log(1, Page(rows)), |log| log.1.0;
    plain: Plain, Holds::Hidden, Plain, |plain| plain.0;
    count: usize, Holds::Hidden, |rows| rows.len(), |count| vec![NOBODY; count];
}

const TAGS: [&str; 14] = [
    "tides",
    "tides",
    "tides",
    "divers",
    "diver:*",
    "diver:0",
    "diver:1",
    "diver:ada",
    "divers_of:0",
    "divers_of:1",
    "dive_club:1",
    "dive_coach:1",
    "dive_record:1",
    "dive_log:1",
];

/// What a read promises about a value, by the five rules.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Promise {
    None,
    LookupById,
    OnlyRows,
    OnlyTags,
}

impl Read {
    fn draw(number: u64, random: &mut Rng) -> Self {
        let mut tags = || [(); 2].map(|()| random.choice(TAGS).unwrap());
        let (tags, promised) = (tags(), tags());
        let value = random.u64(..2);
        let filters = [Filter::All, Filter::Id(value), Filter::Club(value), Filter::Deeper(5 * value)];
        let only = match random.u8(..4) {
            0 => Only::Rows,
            1 => Only::Tags(promised),
            _ => Only::Unset,
        };
        Self {
            number,
            shape: random.choice(SHAPES).unwrap(),
            filter: random.choice(filters).unwrap(),
            tags,
            only,
        }
    }

    fn promised(&self) -> &[&'static str] {
        if let Only::Tags(tags) = &self.only { tags } else { &[] }
    }

    fn is_tagged_with_any_diver(&self) -> bool {
        self.tags.iter().any(|tag| ["divers", "diver:*"].contains(tag))
            || self.promised().contains(&"diver:*")
            || self.promised() == ["divers"; 2]
    }

    fn promise(&self, value: &[Diver]) -> Promise {
        let own_row = match self.shape.holds {
            Holds::One => value.first().map(|row| format!("diver:{}", row.id)),
            Holds::OneInside(name)
            | Holds::OptionInside(name)
            | Holds::ListInside(name)
            | Holds::Named(Some(name)) => Some(format!("{name}:1")),
            Holds::List | Holds::Named(None) | Holds::Hidden => None,
        };
        match self.only {
            _ if self.is_tagged_with_any_diver() => Promise::None,
            Only::Tags(_) => Promise::OnlyTags,
            Only::Rows => Promise::OnlyRows,
            Only::Unset if own_row.is_some_and(|tag| self.tags.contains(&&*tag)) => Promise::LookupById,
            Only::Unset => Promise::None,
        }
    }

    /// Whether the rules let a write of this row with these tags invalidate the value.
    fn is_invalidated(&self, value: &[Diver], id: u64, written: &[String]) -> bool {
        let holds = self.shape.holds;
        let is_declared = |tag: &String| self.tags.iter().chain(self.promised()).any(|own| own == tag);
        if self.is_tagged_with_any_diver() || written.iter().any(is_declared) {
            return true;
        }
        if holds == Holds::Hidden {
            return false;
        }
        let is_named = matches!(holds, Holds::Named(_));
        let is_import = written == ["divers"];
        let is_contained = !is_named && value.iter().any(|row| row.id == id);
        let may_enter = match (self.promise(value), holds) {
            (Promise::None, _) | (Promise::LookupById, Holds::ListInside(_)) => true,
            (Promise::LookupById, Holds::OptionInside(_)) | (Promise::OnlyRows, Holds::One | Holds::List) => {
                value.is_empty()
            }
            (Promise::LookupById | Promise::OnlyRows, _) => is_named,
            (Promise::OnlyTags, _) => matches!(holds, Holds::Named(Some(_))),
        };
        is_import || is_contained || may_enter
    }
}

#[invalidates(tags = tags)]
fn write(table: &Table, id: u64, new: Option<Diver>, tags: &[String]) {
    let mut rows = table.rows.borrow_mut();
    rows.remove(&id);
    rows.extend(new.map(|row| (id, row)));
}

/// An insert, an edit, a move or a delete. Returns the id and the tags.
fn write_any(table: &Table, random: &mut Rng) -> (u64, Vec<String>) {
    let id = random.u64(..4);
    let new = random.bool().then(|| Diver { id, club: random.u64(..2), depth: random.u64(..10) });
    let old = table.rows.borrow().get(&id).copied();
    let clubs = old.iter().chain(&new).map(|row| format!("divers_of:{}", row.club));
    let row = format!("diver:{id}");
    let tags = match random.u8(..8) {
        0 => vec!["divers".to_owned()],
        1..4 => clubs.chain([row]).collect(),
        _ => vec![row],
    };
    write(table, id, new, &tags);
    (id, tags)
}

/// Counts the stale values of each promise.
fn play(seed: u64, stale: &mut BTreeMap<Promise, u64>) {
    let mut random = Rng::with_seed(seed);
    let table = Table::default();
    let reads: Vec<_> = (0..40).map(|number| Read::draw(number, &mut random)).collect();
    let mut values: Vec<_> = reads.iter().map(|read| (read.shape.cached)(&table, read)).collect();
    for round in 0..25 {
        let (id, written) = write_any(&table, &mut random);
        for (read, value) in reads.iter().zip(&mut values) {
            let name = read.shape.name;
            let case =
                format!("seed {seed}, round {round}: `{name}` had {value:?} before {written:?}: {read:?}");
            let is_invalidated = read.is_invalidated(value, id, &written);
            let promise = read.promise(value);
            let loads = table.loads.get();
            *value = (read.shape.cached)(&table, read);
            assert_eq!(table.loads.get() > loads, is_invalidated, "{case}");
            if *value != (read.shape.uncached)(table.select(read.filter)) {
                assert!(promise != Promise::None || read.shape.holds == Holds::Hidden, "stale: {case}");
                *stale.entry(promise).or_default() += 1;
            }
        }
    }
}

#[test]
fn only_a_false_promise_or_a_hidden_row_leaves_a_value_stale() {
    let mut stale = BTreeMap::new();
    for seed in 0..40 {
        Runtime::isolated().sync_scope(|| play(seed, &mut stale));
    }
    assert_eq!(stale.len(), 4, "each kind of promise is false sometimes, and the test sees that: {stale:?}");
}
