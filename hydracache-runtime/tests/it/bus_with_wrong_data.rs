//! Buses with wrong numbers, names, positions or replays. No cache keeps an entry that was invalidated
//! elsewhere.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use hydracache_runtime::CacheEventKind::{Flushed, Removed};
use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{
    CacheInvalidation, CacheInvalidationMessage, CacheInvalidationReceive, CachePosition, Error,
};

use crate::bus_support::{Node, assert_linked, faulty_in_memory, in_memory, join, three, two};
use crate::hooked_bus::{HookedBus, Message};

const KEYS: [&str; 3] = ["0", "ns:1", "ns:1:2"];

/// Invalidates repeatedly in every way, and checks that the other caches lose their entries.
async fn assert_nothing_stale(bus: HookedBus) -> [Node; 3] {
    let mut nodes = three(&Arc::new(bus));
    for round in 0..24 {
        let publisher = round % 3;
        for node in &mut nodes {
            node.hold(&KEYS);
        }
        let cache = &nodes[publisher].cache;
        let taken = match round % 5 {
            0 => (cache.remove("0").fire(), &KEYS[..1]).1,
            1 => (cache.expire_key("ns:1").fire(), &KEYS[1..2]).1,
            2 => (cache.invalidate_tag("t").fire(), &KEYS[..]).1,
            3 => (cache.invalidate_prefix("ns:1").fire(), &KEYS[1..]).1,
            _ => (cache.flush().fire(), &KEYS[..]).1,
        };
        for node in &mut nodes {
            node.lose(taken).await;
        }
    }
    nodes
}

/// The message with another number.
fn renumbered(message: &Message, sequence: u64) -> Message {
    let (publisher, generation) = (message.publisher(), message.generation());
    CacheInvalidationMessage::new(publisher, generation, sequence, message.invalidation().clone())
}

/// A bus that replaces the number of each message.
fn numbering(number: impl Fn(u64) -> u64 + Send + Sync + 'static) -> HookedBus {
    HookedBus::new().publishing(move |message| Ok(vec![renumbered(&message, number(message.sequence()))]))
}

#[tokio::test]
async fn a_correct_bus_passes_the_check() {
    let nodes = assert_nothing_stale(HookedBus::new()).await;
    for node in &nodes {
        assert!(!node.stats().has_distributed_invalidation_bus_issues());
        assert_eq!(node.stats().distributed_invalidation_flushes, 0);
    }
}

#[tokio::test]
async fn decreasing_numbers_leave_nothing_stale() {
    assert_nothing_stale(numbering(|sequence| 1_000_000 - sequence)).await;
}

#[tokio::test]
async fn numbers_with_gaps_leave_nothing_stale() {
    let nodes = assert_nothing_stale(numbering(|sequence| sequence.wrapping_mul(1 << 60))).await;
    assert!(nodes.iter().any(|node| node.stats().distributed_invalidation_gaps > 0));
    assert_nothing_stale(numbering(
        |sequence| if sequence % 4 == 3 { sequence + (1 << 60) } else { sequence },
    ))
    .await;
}

#[tokio::test]
async fn repeated_numbers_leave_nothing_stale() {
    let nodes = assert_nothing_stale(numbering(|_| 1)).await;
    assert!(nodes.iter().all(|node| node.stats().distributed_invalidations_duplicated > 0));
    assert_nothing_stale(numbering(|sequence| sequence / 3 + 1)).await;
}

#[tokio::test]
async fn numbers_of_zero_leave_nothing_stale() {
    assert_nothing_stale(numbering(|_| 0)).await;
}

#[tokio::test]
async fn the_highest_possible_number_leaves_nothing_stale() {
    assert_nothing_stale(numbering(|_| u64::MAX)).await;
    assert_nothing_stale(numbering(|sequence| u64::MAX - 10 + sequence % 11)).await;
}

#[tokio::test]
async fn random_numbers_leave_nothing_stale() {
    let state = AtomicU64::new(42);
    let number = move |_| {
        let next = state.load(Ordering::SeqCst).wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        state.store(next, Ordering::SeqCst);
        next >> (next % 64)
    };
    assert_nothing_stale(numbering(number)).await;
}

#[tokio::test]
async fn positions_that_are_too_high_leave_nothing_stale() {
    let lie = |message: Message| {
        let honest = *message.invalidation() != CacheInvalidation::Position;
        Ok(vec![if honest { message } else { renumbered(&message, u64::MAX - message.sequence()) }])
    };
    assert_nothing_stale(HookedBus::new().publishing(lie)).await;
}

#[tokio::test]
async fn a_new_generation_for_each_message_leaves_nothing_stale() {
    let generation = AtomicU64::new(1);
    let lie = move |message: Message| {
        let generation = generation.fetch_add(1, Ordering::SeqCst);
        let (publisher, sequence) = (message.publisher().to_owned(), message.sequence());
        Ok(vec![CacheInvalidationMessage::new(publisher, generation, sequence, message.into_invalidation())])
    };
    assert_nothing_stale(HookedBus::new().publishing(lie)).await;
}

#[tokio::test]
async fn wrong_publisher_names_leave_nothing_stale() {
    let named = |name: fn(u64) -> String| {
        let made_up = AtomicU64::new(0);
        HookedBus::new().publishing(move |message: Message| {
            let name = name(made_up.fetch_add(1, Ordering::SeqCst));
            let (generation, sequence) = (message.generation(), message.sequence());
            Ok(vec![CacheInvalidationMessage::new(name, generation, sequence, message.into_invalidation())])
        })
    };
    assert_nothing_stale(named(|n| format!("liar {n}"))).await;
    assert_nothing_stale(named(|_| "all of us".to_owned())).await;
    // The name of a receiver, but another generation.
    assert_nothing_stale(named(|n| ["a", "b", "c"][usize::try_from(n % 3).unwrap()].to_owned())).await;
}

#[tokio::test]
async fn wrong_positions_of_subscriptions_leave_nothing_stale() {
    let lies: [fn(Vec<CachePosition>) -> Vec<CachePosition>; 3] = [
        |_| Vec::new(),
        |mut positions| {
            positions.pop();
            positions
        },
        |positions| {
            let doubled = positions.clone().into_iter().chain(positions);
            doubled.chain([CachePosition::new("", 0, 0), CachePosition::new("nobody", 9, 9)]).collect()
        },
    ];
    for lie in lies {
        let received = AtomicU64::new(0);
        // Every fifth message is lost and closes its subscription.
        let close = move |message| {
            let closes = received.fetch_add(1, Ordering::SeqCst) % 5 == 4;
            vec![if closes { CacheInvalidationReceive::Closed } else { message }]
        };
        assert_nothing_stale(HookedBus::new().receiving(close).beginning(lie)).await;
    }
    let beyond =
        |position: CachePosition| CachePosition::new(position.publisher(), position.generation(), u64::MAX);
    let far = move |positions: Vec<_>| positions.into_iter().map(beyond).collect();
    assert_nothing_stale(HookedBus::new().beginning(far)).await;
}

#[tokio::test]
async fn a_wrong_replay_leads_to_a_flush() {
    type WrongReplay = fn(Option<Vec<Message>>) -> Result<Option<Vec<Message>>, Error>;
    let lies: [(&str, WrongReplay); 6] = [
        ("nothing", |_| Ok(Some(Vec::new()))),
        ("the messages are unknown", |_| Ok(None)),
        ("the replay fails", |_| Err(Error::Backend("the replay failed"))),
        ("the last message is missing", |kept| Ok(kept.map(|kept| kept[..kept.len() - 1].to_vec()))),
        ("others", |kept| Ok(kept.map(|kept| kept.iter().map(|one| renumbered(one, 999)).collect()))),
        ("messages of another publisher", |kept| {
            let other = |one: Message| {
                let (generation, sequence) = (one.generation(), one.sequence());
                CacheInvalidationMessage::new("else", generation, sequence, one.into_invalidation())
            };
            Ok(kept.map(|kept| kept.into_iter().map(other).collect()))
        }),
    ];
    for (what, lie) in lies {
        // No cache receives the first two messages.
        let drop = |received| match received {
            CacheInvalidationReceive::Message(message) if (1..=2).contains(&message.sequence()) => Vec::new(),
            received => vec![received],
        };
        let (a, mut b) = two(&Arc::new(HookedBus::new().receiving(drop).replaying(lie)));
        b.hold(&KEYS);
        for key in KEYS {
            a.cache.remove(key).await.unwrap();
        }
        b.lose(&KEYS).await;
        b.caught_up_with(&a).await;
        let stats = b.stats();
        assert!(stats.distributed_invalidation_flushes > 0, "{what}: {stats:?}");
        assert_eq!(stats.distributed_invalidations_repaired, 0, "{what}");
    }
}

#[tokio::test]
async fn two_caches_with_the_same_node_id_receive_each_others_messages() {
    let (bus, clock) = (in_memory(4_096), ManualClock::new());
    let mut twins = [join(&bus, &clock, "twin"), join(&bus, &clock, "twin"), join(&bus, &clock, "twin")];
    for _ in 0..5 {
        for publisher in 0..3 {
            for receiver in (0..3).filter(|receiver| *receiver != publisher) {
                let [from, to] = twins.get_disjoint_mut([publisher, receiver]).unwrap();
                assert_linked(from, to).await;
            }
        }
    }
    for twin in &twins {
        assert_eq!(twin.stats().distributed_invalidation_flushes, 0, "their numbers are not confused");
    }
}

#[tokio::test]
async fn the_first_message_of_a_restarted_publisher_is_applied() {
    let (bus, clock) = (in_memory(4_096), ManualClock::new());
    let mut b = join(&bus, &clock, "b");
    for _ in 0..3 {
        let a = join(&bus, &clock, "a");
        assert_linked(&a, &mut b).await;
        b.hold(&KEYS);
        a.cache.remove("0").await.unwrap();
        assert_eq!(b.remote_of(Removed).await.key(), Some("0"));
        assert_eq!(b.held(&KEYS), KEYS[1..]);
    }
    let stats = b.stats();
    assert_eq!((stats.distributed_invalidation_flushes, stats.distributed_invalidations_duplicated), (0, 0));
}

#[tokio::test]
async fn the_last_message_before_a_restart_is_not_lost() {
    let (bus, clock) = (faulty_in_memory(4_096), ManualClock::new());
    let (a, mut b) = (join(&bus, &clock, "a"), join(&bus, &clock, "b"));
    b.hold(&KEYS);
    b.caught_up_with(&a).await;
    bus.drop_next(1);
    a.cache.remove("0").await.unwrap();
    drop(a);
    let again = join(&bus, &clock, "a");
    b.lose(&KEYS[..1]).await;
    assert_eq!(b.held(&KEYS), KEYS[1..], "the message was replayed");
    drop(again);
    // A bus that stores nothing cannot replay the messages.
    let lossy = HookedBus::new().replaying(|_| Ok(None)).receiving(|received| match received {
        CacheInvalidationReceive::Message(message)
            if *message.invalidation() == CacheInvalidation::Key("lost".into()) =>
        {
            Vec::new()
        }
        received => vec![received],
    });
    let (bus, clock) = (Arc::new(lossy), ManualClock::new());
    let (a, mut b) = (join(&bus, &clock, "a"), join(&bus, &clock, "b"));
    b.hold(&KEYS);
    b.caught_up_with(&a).await;
    a.cache.remove("lost").await.unwrap();
    drop(a);
    let again = join(&bus, &clock, "a");
    b.remote_of(Flushed).await;
    assert_linked(&again, &mut b).await;
}
