//! `#[cache_put]` shares its value, unless another write overlaps it.

use hydracache::{cache_put, cached};

use crate::support::{Shared, cache, load, on, on_both};

#[cached(tags = ["row:{id}"])]
async fn row(id: u8) -> u64 {
    load().unwrap()
}

#[cached]
async fn page() -> u64 {
    row(1).await
}

#[cache_put(row(id))]
async fn save(id: u8, write: impl Future<Output = u64>) -> u64 {
    write.await
}

#[cache_put(row(id))]
fn save_blocking(id: u8, version: u64) -> u64 {
    version
}

#[test]
fn other_processes_get_the_written_value_without_a_load() {
    on_both(async |shared| {
        shared.run(page()).await;
        let writer = shared.process();
        // A write stores its value once its process has seen that `row` calls no cached function.
        on(&writer, row(1)).await;
        on(&writer, save(1, async { 2 })).await;
        assert_eq!(on(&writer, page()).await, 2);
        assert_eq!(shared.run(async { [page::find().await, row::find(1).await] }).await, [Some(2); 2]);
        shared.run(async { (row(1).await, save_blocking(1, 3)) }).await;
        assert_eq!((shared.run(page()).await, shared.loads()), (3, 1));
    });
}

/// A write stores 2 in the source, and another one stores 3 before the first returns. Returns what a reader
/// gets.
async fn overlap(shared: &Shared, in_same_process: bool, second: impl Future<Output = ()>) -> u64 {
    let first = shared.process();
    on(&first, row(9)).await;
    let other = if in_same_process { first.clone() } else { shared.process() };
    let write = async {
        shared.set(3);
        other.scope(second).await;
        2
    };
    on(&first, save(1, write)).await;
    other.default_cache().drain(crate::support::HUNG).await.unwrap();
    shared.run(row(1)).await
}

#[test]
fn the_value_of_an_overlapped_write_is_not_shared() {
    on_both(async |shared| {
        for is_same in [false, true] {
            assert_eq!(overlap(&shared, is_same, async { _ = save(1, async { 3 }).await }).await, 3);
            assert_eq!(overlap(&shared, is_same, async { row::invalidate(1).fire() }).await, 3);
            assert_eq!(
                overlap(&shared, is_same, async { cache().invalidate_tag("row:1").await.unwrap() }).await,
                3
            );
        }
    });
}
