//! A value with many tags or dependencies survives unrelated writes, and no other.

use hydracache::{Runtime, cached};

use crate::support::isolated_sync;

const ROWS: u64 = 400;

#[cached(name = "unrelated.row", tags = ["unrelated_row:{id}"])]
fn row(id: u64) -> u64 {
    id
}

#[cached(tags = |ids| ids.iter().map(|id| format!("unrelated_row:{id}")))]
fn list() -> Vec<u64> {
    (0..ROWS).collect()
}

#[cached]
fn page() -> u64 {
    (0..ROWS).map(row).sum()
}

#[cached]
fn page_of_list() -> usize {
    list().len()
}

#[cached]
fn other_page() -> u64 {
    row(ROWS)
}

fn invalidate(id: u64) {
    Runtime::current().default_cache().invalidate_tag(format!("unrelated_row:{id}")).fire();
}

/// Reads the three values, and returns their loads so far.
fn loads() -> [u64; 3] {
    let _ = (list(), page(), page_of_list());
    [list::stats().loads, page::stats().loads, page_of_list::stats().loads]
}

#[test]
fn only_their_own_writes_reach_them_among_few_or_many_others() {
    let writes: [(fn(), [u64; 3]); 6] = [
        (|| {}, [1, 1, 1]),
        (|| invalidate(7), [2, 2, 2]),
        (|| row::invalidate(7).fire(), [1, 2, 1]),
        (|| row::put(7, 7).fire(), [1, 2, 1]),
        (|| row::clear().fire(), [1, 2, 1]),
        (|| Runtime::current().default_cache().invalidate_prefix(row::key(7).as_str()).fire(), [1, 2, 1]),
    ];
    for (case, (write, expected)) in writes.into_iter().enumerate() {
        for others in [1, 300] {
            isolated_sync(|| {
                let write_others = || {
                    other_page();
                    row::invalidate(ROWS).fire();
                    (ROWS..ROWS + others).for_each(invalidate);
                };
                loads();
                write_others();
                assert_eq!(loads(), [1, 1, 1]);
                write();
                write_others();
                assert_eq!(loads(), expected, "case {case}, {others} others");
            });
        }
    }
}
