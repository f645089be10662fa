//! What a call does not need: files, threads, and work for each number of a list.

use std::cell::Cell;
use std::time::Instant;

use hydracache::cached;
use serde::{Deserialize, Serialize, Serializer};
use tempfile::tempdir;

use crate::support::{HUNG, VERSION, cache, row, run, version};

#[cached(name = "quick", memory_only, tags = ["quick:{id}"])]
fn quick(id: u64) -> (u64, u64) {
    (id, VERSION.get())
}

#[cached(name = "quick_by_value", memory_only, tags = |found| ["found:{found.0}"])]
fn quick_by_value(id: u64) -> (u64, u64) {
    quick(id)
}

#[cached(name = "above_quick")]
fn above_quick(id: u64) -> u64 {
    quick_by_value(id).1
}

#[cfg(target_os = "linux")]
#[test]
fn misses_of_a_memory_only_function_access_no_file() {
    let accesses = || -> u64 {
        let counts = std::fs::read_to_string("/proc/thread-self/io").unwrap();
        counts
            .lines()
            .filter(|line| line.starts_with("sysc"))
            .map(|line| line[7..].parse::<u64>().unwrap())
            .sum()
    };
    run(tempdir().unwrap().path(), || {
        quick(0);
        let before = accesses();
        (1..1_000).for_each(|id| _ = quick_by_value(id));
        // The count itself reads a file, and so does a call after a pause of a whole lease.
        assert!(accesses() - before < 200, "{}", accesses() - before);
    });
}

#[test]
fn a_value_that_is_made_of_an_earlier_memory_only_one_is_stored_and_invalidated() {
    let folder = tempdir().unwrap();
    run(&folder, || (version(0), [0, 1, 2, 3].map(quick_by_value), [0, 1, 2, 3].map(above_quick)));
    run(&folder, || {
        quick::invalidate(1).fire();
        ["quick:2", "found:3"].map(|tag| cache().invalidate_tag(tag).fire())
    });
    VERSION.set(2);
    assert_eq!(run(&folder, || [0, 1, 2, 3].map(above_quick)), [1, 2, 2, 2]);
}

#[test]
fn a_memory_only_value_whose_invalidation_is_not_reported_yet_reaches_no_stored_value() {
    for tag in ["quick:0", "found:0"] {
        let (folder, unreported) = (tempdir().unwrap(), tempdir().unwrap());
        VERSION.set(1);
        run(&folder, || {
            _ = (version(0), quick_by_value(0));
            // It has the same markers, but another file of changes.
            let [markers, same] =
                [&folder, &unreported].map(|folder| crate::support::file(folder, "markers"));
            std::fs::create_dir(same.parent().unwrap())
                .and_then(|()| std::fs::hard_link(markers, same))
                .unwrap();
            VERSION.set(2);
            run(&unreported, || cache().invalidate_tag(tag).fire());
            above_quick(0);
        });
        assert_eq!(run(&folder, || above_quick(0)), 2, "{tag}");
    }
}

#[test]
fn a_memory_only_value_ends_by_the_invalidation_of_another_process() {
    let folder = tempdir().unwrap();
    run(&folder, || {
        _ = (version(0), quick(0), quick(1));
        VERSION.set(2);
        run(&folder, || cache().invalidate_tag("quick:0").fire());
        cache().catch_up_blocking().unwrap();
        assert_eq!([0, 1].map(|id| quick(id).1), [2, 1]);
    });
}

#[cfg(target_os = "linux")]
#[test]
fn a_short_run_that_only_hits_starts_no_thread() {
    use crate::support::{assert_passes, process, role};

    if let Some((_, folder)) = role() {
        let threads = || std::fs::read_dir("/proc/self/task").unwrap().count();
        let (before, began) = (threads(), Instant::now());
        return run(folder, || {
            assert_eq!([0, 0, 1].map(version), [1; 3]);
            assert!(threads() == before || began.elapsed().as_secs() >= 1);
            row::invalidate(0).wait_blocking().unwrap();
            assert!(threads() > before);
        });
    }
    let folder = tempdir().unwrap();
    run(&folder, || [0, 1].map(version));
    assert_passes(process("warm", &folder));
}

#[test]
fn a_run_that_only_hits_learns_of_invalidations() {
    let folder = tempdir().unwrap();
    run(&folder, || version(0));
    VERSION.set(2);
    run(&folder, || {
        assert_eq!(version(0), 1);
        run(&folder, || row::invalidate(0).fire());
        let began = Instant::now();
        while version(0) != 2 {
            assert!(began.elapsed() < HUNG);
        }
    });
}

thread_local!(static VISITED: Cell<usize> = const { Cell::new(0) });

fn counted<S: Serializer>(numbers: &[impl Serialize], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(numbers.iter().inspect(|_| VISITED.set(VISITED.get() + 1)))
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Output {
    #[serde(serialize_with = "counted")]
    bytes: Vec<u8>,
    #[serde(serialize_with = "counted")]
    floats: Vec<f64>,
    status: i32,
}

#[cached(name = "output")]
fn output() -> Output {
    Output {
        bytes: (0..=255).cycle().take(10_000).collect(),
        floats: (0..1_000).map(f64::from).collect(),
        status: -1,
    }
}

#[test]
fn a_hit_does_not_visit_each_number_of_a_long_list() {
    let folder = tempdir().unwrap();
    let stored = run(&folder, output);
    VISITED.set(0);
    assert_eq!(run(&folder, || (output(), output::stats().loads)), (stored, 0));
    assert_eq!(VISITED.get(), 2);
}
