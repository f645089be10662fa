//! Tests on one thread.

#![allow(clippy::missing_panics_doc, reason = "a failed check panics")]

use std::collections::BTreeSet;
use std::sync::Arc;

use super::bench::{Bench, Make, key, release};
use crate::key::KeyRef;
use crate::memory::store::Displaced;

fn name(number: usize) -> String {
    format!("key:{number}")
}

pub fn an_absent_key_has_no_entry(make: Make<'_>) {
    let bench = Bench::new(make, 100);
    let mut displaced = Displaced::default();
    assert!(bench.store.get(key("a")).is_none());
    assert!(bench.store.peek(key("a")).is_none());
    bench.store.remove(key("a"), &mut displaced);
    assert_eq!((bench.store.len(), bench.store.weight(), displaced.evicted()), (0, 0, 0));
    assert!(bench.store.is_empty());
    assert!(bench.visited().is_empty());
    bench.finish();
}

pub fn inserted_entries_are_found(make: Make<'_>) {
    let bench = Bench::new(make, 100);
    let mut displaced = Displaced::default();
    let a = bench.insert("a", 1, &mut displaced);
    let b = bench.insert("b", 1, &mut displaced);
    assert!(bench.holds("a", &a) && bench.holds("b", &b));
    assert!(!bench.holds("a", &b), "the entry of another key was returned");
    assert!(!bench.store.is_empty());
    assert_eq!(displaced.evicted(), 0);
    bench.finish();
}

/// Two keys may have the same hash. A store that compares only hashes would return the value of another key.
pub fn keys_with_the_same_hash_are_different_keys(make: Make<'_>) {
    let bench = Bench::new(make, 100);
    let one = KeyRef::new(7, "one");
    let other = KeyRef::new(7, "other");
    let first = bench.entry(1);
    let second = bench.entry(1);
    let mut displaced = Displaced::default();
    bench.store.insert(one.to_owned(), Arc::clone(&first), &mut displaced);
    assert!(bench.store.get(other).is_none(), "the entry of another key with the same hash was returned");
    bench.store.insert(other.to_owned(), Arc::clone(&second), &mut displaced);
    assert!(bench.store.get(one).is_some_and(|found| Arc::ptr_eq(&found, &first)));
    assert!(bench.store.get(other).is_some_and(|found| Arc::ptr_eq(&found, &second)));
    bench.store.remove(one, &mut displaced);
    assert!(bench.store.get(one).is_none());
    assert!(bench.store.get(other).is_some(), "removing a key also removed another key with the same hash");
    release((first, second, displaced));
    bench.finish();
}

pub fn inserting_again_displaces_the_old_entry(make: Make<'_>) {
    let bench = Bench::new(make, 100);
    let mut displaced = Displaced::default();
    let old = bench.insert("a", 1, &mut displaced);
    let new = bench.insert("a", 1, &mut displaced);
    bench.settle(&mut displaced);
    assert!(bench.holds("a", &new));
    assert_eq!(bench.store.len(), 1);
    assert_eq!(displaced.evicted(), 0, "replacing an entry is no eviction");
    assert!(old.strong_count() > 0, "the replaced entry must be in `Displaced`");
    release(displaced);
    assert_eq!(old.strong_count(), 0, "the store must not keep the replaced entry");
    bench.finish();
}

pub fn removing_displaces_the_entry(make: Make<'_>) {
    let bench = Bench::new(make, 100);
    let mut displaced = Displaced::default();
    let a = bench.insert("a", 1, &mut displaced);
    let b = bench.insert("b", 1, &mut displaced);
    bench.store.remove(key("a"), &mut displaced);
    assert!(bench.store.get(key("a")).is_none());
    assert!(bench.store.peek(key("a")).is_none());
    assert!(bench.holds("b", &b), "removing a key also removed another one");
    bench.settle(&mut displaced);
    assert_eq!(displaced.evicted(), 0, "removing an entry is no eviction");
    assert_eq!(bench.store.len(), 1);
    assert!(a.strong_count() > 0, "the removed entry must be in `Displaced`");
    release(displaced);
    assert_eq!(a.strong_count(), 0, "the store must not keep the removed entry");
    bench.finish();
}

pub fn len_and_weight_match_the_entries(make: Make<'_>) {
    let bench = Bench::new(make, 1_000_000);
    let mut displaced = Displaced::default();
    for weight in 1..=5_u32 {
        bench.insert(&name(weight as usize), weight, &mut displaced);
    }
    assert_eq!((bench.store.len(), bench.store.weight()), (5, 15));
    bench.insert(&name(5), 50, &mut displaced);
    assert_eq!((bench.store.len(), bench.store.weight()), (5, 60));
    bench.store.remove(key(&name(5)), &mut displaced);
    assert_eq!((bench.store.len(), bench.store.weight()), (4, 10));
    assert_eq!(displaced.evicted(), 0);
    release(displaced);
    bench.finish();
}

pub fn nothing_is_evicted_while_there_is_room(make: Make<'_>) {
    let bench = Bench::new(make, 4_096);
    let mut displaced = Displaced::default();
    let entries: Vec<_> = (0..512).map(|n| bench.insert(&name(n), 1, &mut displaced)).collect();
    bench.settle(&mut displaced);
    assert_eq!((bench.store.len(), displaced.evicted()), (512, 0));
    assert!(entries.iter().enumerate().all(|(n, entry)| bench.holds(&name(n), entry)));
    bench.finish();
}

/// The capacity may be exceeded for a short time. It is checked after `len` was called.
pub fn the_capacity_is_not_exceeded(make: Make<'_>) {
    let bench = Bench::new(make, 256);
    let mut displaced = Displaced::default();
    for n in 0..4_096 {
        bench.insert(&name(n), 1, &mut displaced);
    }
    bench.settle(&mut displaced);
    let kept = bench.visited().len();
    assert!(kept <= 256, "{kept} entries exceed the capacity of 256");
    assert!(kept >= 128, "only {kept} entries were kept, but the capacity is 256");
    assert_eq!((bench.store.len(), bench.store.weight()), (kept, kept as u64));
    release(displaced);
    bench.finish();
}

pub fn each_evicted_entry_is_displaced_and_counted_once(make: Make<'_>) {
    let bench = Bench::new(make, 100);
    let mut displaced = Displaced::default();
    let entries: Vec<_> = (0..1_000).map(|n| bench.insert(&name(n), 1, &mut displaced)).collect();
    bench.settle(&mut displaced);
    let resident = bench.visited();
    assert_eq!(
        displaced.evicted() + resident.len() as u64,
        1_000,
        "each entry must be either in the store or evicted"
    );
    for (n, entry) in entries.iter().enumerate() {
        assert_eq!(bench.holds(&name(n), entry), resident.contains(&name(n)), "`visit` and `get` disagree");
        assert_eq!(
            entry.strong_count(),
            1,
            "`{}` must be either in the store or in `Displaced`, once",
            name(n)
        );
    }
    release(displaced);
    assert_eq!(bench.alive(), resident.len() as u64, "the store must not keep evicted entries");
    bench.finish();
}

/// A key may be written again before the store has decided whether to admit its first entry.
pub fn replacing_an_entry_during_eviction_keeps_len_and_weight_correct(make: Make<'_>) {
    let bench = Bench::new(make, 64);
    let mut displaced = Displaced::default();
    for n in 0..4_000 {
        for _ in 0..3 {
            bench.insert(&name(n % 160), 1, &mut displaced);
        }
        if n % 5 == 0 {
            bench.store.remove(key(&name(n % 160)), &mut displaced);
        }
    }
    bench.settle(&mut displaced);
    let resident = bench.visited().len();
    assert_eq!(
        (bench.store.len(), bench.store.weight()),
        (resident, resident as u64),
        "`len` and `weight` must match the entries"
    );
    assert!((32..=64).contains(&resident), "{resident} entries were kept, but the capacity is 64");
    release(displaced);
    assert_eq!(bench.alive(), resident as u64, "an entry is neither in the store nor in `Displaced`");
    bench.finish();
}

pub fn an_entry_over_the_limit_is_not_admitted(make: Make<'_>) {
    let bench = Bench::new(make, 1_000);
    // `max_entry_weight` may be lower than what the store accepts, so the entry exceeds the capacity too.
    let too_large = bench.store.max_entry_weight().max(1_000).checked_add(1);
    let Some(weight) = too_large.and_then(|weight| u32::try_from(weight).ok()) else {
        // This store has no limit.
        return;
    };
    let mut displaced = Displaced::default();
    let rejected = bench.insert("large", weight, &mut displaced);
    bench.settle(&mut displaced);
    assert!(bench.store.get(key("large")).is_none());
    assert_eq!((bench.store.len(), bench.store.weight(), displaced.evicted()), (0, 0, 1));
    assert_eq!(rejected.strong_count(), 1, "a rejected entry must be in `Displaced`");
    release(displaced);
    bench.finish();
}

pub fn an_entry_at_the_limit_is_admitted(make: Make<'_>) {
    let bench = Bench::new(make, 1_000);
    let weight = u32::try_from(bench.store.max_entry_weight()).unwrap_or(u32::MAX);
    let mut displaced = Displaced::default();
    let large = bench.insert("large", weight, &mut displaced);
    bench.settle(&mut displaced);
    assert!(
        bench.holds("large", &large),
        "an entry with the maximum weight must be admitted while there is room"
    );
    assert_eq!((bench.store.weight(), displaced.evicted()), (u64::from(weight), 0));
    bench.finish();
}

pub fn visit_sees_every_entry(make: Make<'_>) {
    let bench = Bench::new(make, 1_000);
    let mut displaced = Displaced::default();
    let expected: BTreeSet<_> = (0..50).map(name).collect();
    for name in &expected {
        bench.insert(name, 1, &mut displaced);
    }
    assert_eq!(bench.visited(), expected);
    bench.store.visit(&mut |key, entry| {
        let found = bench.store.peek(key).expect("the entry was just visited");
        assert!(Arc::ptr_eq(&found, entry), "`visit` returned `{}` with another entry", key.as_str());
    });
    bench.finish();
}

/// The sweeper removes entries while it visits them. So the store must not hold a lock during the callback.
pub fn entries_can_be_removed_during_a_visit(make: Make<'_>) {
    let bench = Bench::new(make, 1_000);
    let mut displaced = Displaced::default();
    for n in 0..50 {
        bench.insert(&name(n), 1, &mut displaced);
    }
    let mut seen = 0;
    bench.store.visit(&mut |key, _| {
        bench.store.remove(key, &mut displaced);
        seen += 1;
    });
    bench.settle(&mut displaced);
    assert_eq!((seen, bench.store.len(), displaced.evicted()), (50, 0, 0));
    assert_eq!(bench.alive(), 50, "entries removed during the visit must be in `Displaced`");
    release(displaced);
    assert_eq!(bench.alive(), 0);
    bench.finish();
}

pub fn a_dropped_store_drops_its_entries(make: Make<'_>) {
    let bench = Bench::new(make, 1_000);
    let mut displaced = Displaced::default();
    let entries: Vec<_> = (0..50).map(|n| bench.insert(&name(n), 1, &mut displaced)).collect();
    release(displaced);
    bench.finish();
    let left = entries.iter().filter(|entry| entry.strong_count() > 0).count();
    assert_eq!(left, 0, "dropping the store must drop its entries");
}
