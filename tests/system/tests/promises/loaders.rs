//! Rows of the table of promises about loaders: recursion, tracked tasks, stack size and hedged loads.

use std::hint::black_box;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::thread;
use std::time::Duration;

use futures_util::FutureExt as _;
use hydracache::nested::tracked;
use tokio::sync::Notify;

use crate::entrances::Seen;
use crate::places::TOKIO;
use crate::support::{block_on, until};
use crate::world::{Cell, Outcome, World, start};

/// A loader that retries by calling its own function.
pub(crate) fn retry_by_recursion_ends(cell: Cell) {
    let (world, read) = (World::new(cell), cell.entrance().read);
    for _ in 0..12 {
        world.row.instead_of_next_query(move || read(0));
    }
    assert_eq!(world.far(async { read(0).await }), world.old);
}

/// The clock stands still, so a wait would not end.
pub(crate) fn tracked_task_never_waits_for_its_loader(cell: Cell) {
    let (world, read) = (World::new(cell), cell.entrance().read);
    world.row.instead_of_next_query(move || {
        let call = tracked(async move { read(0).await });
        let task = thread::spawn(move || {
            let _tokio = TOKIO.enter();
            block_on(call)
        });
        async { task.join().unwrap() }.boxed()
    });
    assert_eq!(world.far(async { read(0).await }), world.old);
}

/// The last level of a recursion needs more stack than a usual thread has.
pub(crate) fn deep_loader_has_the_stack_of_its_thread(cell: Cell) {
    fn use_stack(kilobytes: usize) -> u8 {
        let frame = black_box([1_u8; 16 << 10]);
        if kilobytes > 16 { use_stack(kilobytes - 16) & frame[0] } else { frame[0] }
    }
    let (world, read) = (World::new(cell), cell.entrance().read);
    world.row.instead_of_next_query(|| async { Seen::Row(use_stack(6 << 10).into()) }.boxed());
    let large = thread::Builder::new().stack_size(64 << 20);
    let seen = large.spawn(move || world.far(async { read(40).await })).unwrap().join();
    assert_eq!(seen.unwrap(), Seen::Row(1));
}

/// The source refuses a second query beside a slow one.
pub(crate) fn failed_hedge_fails_only_its_caller(cell: Cell) {
    let (world, read) = (World::new(Cell { outcome: Outcome::Value, ..cell }), cell.entrance().read);
    let (node, call) = (&world.nodes.far, || async move { read(0).await }.boxed());
    let joins = || node.default_cache().stats().joins;
    // A first load sets the usual time.
    let first = world.start_slow(node, call());
    world.nodes.advance(Duration::from_millis(1));
    world.row.release.notify_one();
    first.join().unwrap();
    world.far(async { (cell.entrance().invalidate)(0).await.unwrap() });

    let loads = node.default_cache().stats().loads;
    let (expected, slow) = (world.row.set(cell.outcome, 2), world.start_slow(node, call()));
    world.nodes.advance(Duration::from_secs(2));
    let (has_begun, refusal) = (Arc::new(AtomicBool::new(false)), Arc::new(Notify::new()));
    let (begins, refused) = (Arc::clone(&has_begun), Arc::clone(&refusal));
    world.row.instead_of_next_query(move || {
        begins.store(true, SeqCst);
        async move { refused.notified().map(|()| Seen::Failed(99)).await }.boxed()
    });
    let hedge = start(node, call());
    until("the second load has begun", || has_begun.load(SeqCst));
    let (joined, waiter) = (joins(), start(node, call()));
    until("the third call waits", || joins() > joined);
    refusal.notify_one();
    assert_eq!(hedge.join().unwrap(), Seen::Failed(99));
    let (joined, late) = (joins(), start(node, call()));
    until("a later call has ended or waits", || late.is_finished() || joins() > joined);
    assert_eq!(node.default_cache().stats().loads, loads + 2, "nobody asks the source again");
    world.row.release.notify_one();
    assert_eq!([waiter, late, slow].map(|call| call.join().unwrap()), [expected; 3]);
}
