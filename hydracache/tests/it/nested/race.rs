//! Readers of three levels race a writer. No read may return a version that was invalidated before it began.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::thread;

use hydracache::{Runtime, cached};

use super::{CHANGES, World, card, member};

#[cached(key = "{id}", skip(world))]
fn top(world: &World, id: u64) -> u64 {
    world.page(card(world, id))
}

#[cached(key = "{level}", tags = ["member:1"], independent, skip(world))]
fn tagged(world: &World, level: u8) -> u64 {
    world.page(if level == 0 { member(world, 1) } else { tagged(world, level - 1) })
}

fn race(read: fn(&World) -> u64, changes: &[fn(&World)]) {
    let wanted = std::env::var("HYDRACACHE_NESTED_READS").map_or(30_000, |reads| reads.parse().unwrap());
    let (world, runtime) = (World::new(), Runtime::isolated());
    let [announced, reads, stale] = [0; 3].map(AtomicU64::new);
    let check = || {
        let least = announced.load(SeqCst);
        stale.fetch_add(u64::from(read(&world) < least), SeqCst);
        reads.fetch_add(1, SeqCst) < wanted || least < wanted / 100
    };
    thread::scope(|scope| {
        for _ in 0..2 {
            scope.spawn(|| runtime.sync_scope(|| while check() {}));
        }
        runtime.sync_scope(|| {
            for change in changes.iter().cycle().take_while(|_| (0..9).all(|_| check())) {
                let version = world.write();
                change(&world);
                announced.store(version, SeqCst);
            }
        });
    });
    println!("{reads:?} reads, {stale:?} stale");
    assert_eq!(stale.into_inner(), 0);
    assert!(world.pages() < reads.into_inner(), "some reads hit");
}

#[test]
fn three_levels_in_two_caches_are_never_stale() {
    race(|world| top(world, 1), &CHANGES);
}

#[test]
fn independent_entries_that_repeat_a_tag_are_never_stale() {
    race(|world| tagged(world, 1), &CHANGES[5..6]);
}
