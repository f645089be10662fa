//! A recursion whose input is too large for the key: `context`, and the ways to do without it.
//!
//! A hand-written map can be faster, because each of our calls first finds its table in a thread-local,
//! checks its type, and compares the addresses of the context.

use std::hint::black_box;

use cached::Cached as _;
use rustc_hash::FxHashMap;

use super::cases::{Sample, timed};
use super::libraries::{PLAIN_CACHED, load};
use super::take_turns;
use crate::number::short;
use crate::rounds::{Effort, named};
use crate::table::Section;

pub(super) const CONTEXT: &str = "`context`";
const BY_HAND: &str = "`FxHashMap` by hand";

/// A line of the table.
struct Case {
    name: &'static str,
    grids: usize,
    side: usize,
}

const CASES: [Case; 4] = [
    Case { name: "one grid of 300 × 300", grids: 1, side: 300 },
    Case { name: "50 grids of 60 × 60", grids: 50, side: 60 },
    Case { name: "2,000 grids of 10 × 10", grids: 2_000, side: 10 },
    Case { name: "50,000 grids of 2 × 2", grids: 50_000, side: 2 },
];

/// A column of the table.
struct Library {
    name: &'static str,
    solve: fn(&Grid) -> u64,
}

const LIBRARIES: [Library; 4] = [
    Library { name: CONTEXT, solve: |grid| in_context(grid, 0, 0) },
    Library {
        name: PLAIN_CACHED,
        solve: |grid| {
            WITH_CACHED.write().cache_clear();
            with_cached(grid, 0, 0)
        },
    },
    Library {
        name: "`memoize` with `FxHashMap`",
        solve: |grid| {
            memoized_flush_with_memoize();
            with_memoize(grid, 0, 0)
        },
    },
    Library { name: BY_HAND, solve: |grid| by_hand(grid, 0, 0, &mut FxHashMap::default()) },
];

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new("A recursion over a large input");
    section.note(
        "The recursion finds the cheapest path through a grid, which is not in the key. Ours has \
         `#[memoize(context(grid))]`. `cached` and `memoize` are cleared before each grid, and keep the memory of \
         their tables. With `cached`, that is right only if one thread calls the function. The last column of times \
         passes a new map along for each grid. Each sample runs in a new process.",
    );
    let names = LIBRARIES.map(|library| library.name);
    let ratio_titles = [PLAIN_CACHED, BY_HAND].map(|peer| format!("{CONTEXT} ÷ {peer}"));
    let mut header = vec!["nanoseconds for each cell"];
    header.extend(names);
    header.extend(ratio_titles.iter().map(String::as_str));
    section.table(&header);
    for case in &CASES {
        let figures = take_turns(case.name, names, effort);
        let ours = named(&figures, CONTEXT);
        let mut line = vec![case.name.to_owned()];
        line.extend(figures.iter().map(|library| short(library.median())));
        line.extend([PLAIN_CACHED, BY_HAND].map(|peer| short(ours.ratio(named(&figures, peer)))));
        section.line(line);
    }
    section
}

/// `None` if this table has no such line or column.
pub(super) fn sample(case: &str, library: &str) -> Option<Sample> {
    let case = CASES.iter().find(|known| known.name == case)?;
    let library = LIBRARIES.iter().find(|known| known.name == library)?;
    let mut random = fastrand::Rng::with_seed(0);
    let grids: Vec<_> = (0..case.grids).map(|_| Grid::random(case.side, &mut random)).collect();
    let cells = case.grids * case.side * case.side;
    Some(timed(cells, cells, || grids.iter().map(|grid| (library.solve)(black_box(grid))).sum()))
}

struct Grid {
    side: usize,
    costs: Vec<u64>,
}

impl Grid {
    fn random(side: usize, random: &mut fastrand::Rng) -> Self {
        Self { side, costs: (0..side * side).map(|_| random.u64(..10)).collect() }
    }

    /// The cost of the cheapest path from a cell to the last one. `from` gives that of a neighbour.
    fn cheapest(&self, x: usize, y: usize, mut from: impl FnMut(usize, usize) -> u64) -> u64 {
        let rest = match (x + 1 < self.side, y + 1 < self.side) {
            (true, true) => from(x + 1, y).min(from(x, y + 1)),
            (true, false) => from(x + 1, y),
            (false, true) => from(x, y + 1),
            (false, false) => 0,
        };
        load(self.costs[y * self.side + x] + rest)
    }
}

#[hydracache::memoize(crate = ::hydracache, context(grid))]
fn in_context(grid: &Grid, x: usize, y: usize) -> u64 {
    grid.cheapest(x, y, |x, y| in_context(grid, x, y))
}

#[cached::macros::cached(key = "(usize, usize)", convert = { (x, y) })]
fn with_cached(grid: &Grid, x: usize, y: usize) -> u64 {
    grid.cheapest(x, y, |x, y| with_cached(grid, x, y))
}

#[memoize::memoize(Ignore: grid, CustomHasher: FxHashMap, HasherInit: FxHashMap::default())]
fn with_memoize(grid: &Grid, x: usize, y: usize) -> u64 {
    grid.cheapest(x, y, |x, y| with_memoize(grid, x, y))
}

fn by_hand(grid: &Grid, x: usize, y: usize, known: &mut FxHashMap<(usize, usize), u64>) -> u64 {
    if let Some(cost) = known.get(&(x, y)) {
        return *cost;
    }
    let cost = grid.cheapest(x, y, |x, y| by_hand(grid, x, y, known));
    known.insert((x, y), cost);
    cost
}
