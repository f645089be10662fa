//! The tests of a tier.

#![allow(clippy::missing_panics_doc, reason = "a failed check panics")]

use std::collections::HashSet;
use std::future::Future;
use std::sync::{Arc, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use bytes::Bytes;

use crate::base::sync::block_on;
use crate::base::time::clock::SystemClock;
use crate::lease::{Marker, NearCopies};
use crate::sharing::tier_storage::{Tier, TierRead};

/// Creates a connection.
pub type Make<'a> = &'a dyn Fn() -> Arc<dyn Tier>;

const TTL: Duration = Duration::from_secs(60);

/// How long the tier may take for anything.
const LIMIT: Duration = Duration::from_secs(30);

/// A connection whose reports are ignored.
fn connect(make: Make<'_>) -> Arc<dyn Tier> {
    connect_with(make, |_| {})
}

/// A connection that answers, and passes each report to `report`: a changed marker, or `None` for all
/// markers.
fn connect_with(make: Make<'_>, report: impl Fn(Option<&str>) + Send + Sync + 'static) -> Arc<dyn Tier> {
    let tier = make();
    tier.check().expect("the settings of the tier are valid");
    let near = NearCopies::new(Arc::new(SystemClock::new()), Duration::from_secs(1), Arc::new(report));
    tier.start(near).expect("the tier starts");
    // A tier may still be connecting. Caches load meanwhile.
    let begin = Instant::now();
    while let Err(error) = block_on(tier.read(None, &[])) {
        assert!(begin.elapsed() < LIMIT, "the tier cannot be reached: {error}");
        thread::yield_now();
    }
    tier
}

/// A name that no other test has, with characters that a protocol could mistake.
fn name(what: &str) -> String {
    format!("{what}:{:?}:%3A \"\r\n* ü", Marker::random())
}

fn names(count: usize) -> Vec<String> {
    (0..count).map(|number| name(&number.to_string())).collect()
}

fn run<T>(call: impl Future<Output = crate::CacheResult<T>>) -> T {
    block_on(call).expect("the tier answers")
}

fn stored(tier: &dyn Tier, name: &str) -> Option<Bytes> {
    run(tier.read(Some(name), &[])).value.map(|(bytes, _)| bytes)
}

pub fn a_value_returns_as_it_was_stored(make: Make<'_>) {
    let tier = connect(make);
    let other = connect(make);
    let every_byte: Vec<u8> = (0..=u8::MAX).cycle().take(1 << 20).collect();
    for value in [vec![0], b"\r\n$-1\r\n".to_vec(), every_byte] {
        let name = name("value");
        let value = Bytes::from(value);
        assert!(run(tier.replace(&name, b"", Some((value.clone(), TTL)))));
        let (found, remaining) = run(other.read(Some(&name), &[])).value.expect("it was stored");
        assert_eq!(found, value);
        assert!(remaining <= TTL && remaining + LIMIT > TTL, "{remaining:?} remain of {TTL:?}");
    }
}

pub fn what_was_never_stored_is_missing(make: Make<'_>) {
    let tier = connect(make);
    let TierRead { value, markers, .. } = run(tier.read(Some(&name("value")), &names(3)));
    assert_eq!((value, markers), (None, vec![None; 3]));
    assert_eq!(run(tier.create(&[], TTL)).markers, []);
    run(tier.change(&[], TTL));
}

pub fn a_value_is_replaced_only_if_the_present_one_is_expected(make: Make<'_>) {
    let tier = connect(make);
    let name = name("value");
    let value = |text: &'static str| Some((Bytes::from_static(text.as_bytes()), TTL));
    assert!(!run(tier.replace(&name, b"one", value("two"))), "there is no value yet");
    assert!(run(tier.replace(&name, b"", value("one: 1"))));
    assert!(!run(tier.replace(&name, b"", value("two"))), "there is one now");
    assert!(!run(tier.replace(&name, b"one: 12", value("two"))), "it is shorter");
    assert_eq!(stored(&*tier, &name).as_deref(), Some(&b"one: 1"[..]));
    assert!(run(tier.replace(&name, b"one", value("two"))), "it begins like this");
    assert!(!run(tier.replace(&name, b"one", None)));
    assert!(run(tier.replace(&name, b"two", None)));
    assert_eq!(stored(&*tier, &name), None);
}

pub fn one_of_many_racing_replacements_wins(make: Make<'_>) {
    let tiers = [(); 4].map(|()| connect(make));
    for _ in 0..50 {
        let name = name("value");
        let won = thread::scope(|scope| {
            let racers: Vec<_> = tiers
                .iter()
                .enumerate()
                .map(|(number, tier)| {
                    let name = &name;
                    let value = Bytes::from(vec![u8::try_from(number).expect("few")]);
                    scope.spawn(move || run(tier.replace(name, b"", Some((value, TTL)))))
                })
                .collect();
            racers.into_iter().map(|racer| racer.join().expect("no panic")).collect::<Vec<_>>()
        });
        assert_eq!(won.iter().filter(|won| **won).count(), 1);
        let winner = won.iter().position(|won| *won).expect("one has won");
        assert_eq!(stored(&*tiers[0], &name).expect("stored")[..], [u8::try_from(winner).expect("few")]);
    }
}

pub fn missing_markers_are_created_and_present_ones_kept(make: Make<'_>) {
    let tier = connect(make);
    let other = connect(make);
    let names = names(40);
    let first = run(tier.create(&names[..20], TTL)).markers;
    assert!(first.iter().all(Option::is_some));
    let all = run(other.create(&names, TTL)).markers;
    assert_eq!(all[..20], first);
    assert_eq!(all.iter().flatten().collect::<HashSet<_>>().len(), 40, "each marker has its own value");
    assert_eq!(run(tier.read(None, &names)).markers, all);
}

/// A tier may always answer `None`. A marker that it returns must not be the current one after another
/// change.
pub fn a_change_from_a_marker_notices_every_other_change(make: Make<'_>) {
    let tier = connect(make);
    let other = connect(make);
    let names = names(1);
    let current = || run(other.create(&names, TTL)).markers[0].expect("it was created");
    let first = current();
    let second = run(tier.change_from(&names[0], first, TTL));
    assert!(current() != first && second.is_none_or(|second| second == current()));
    let before = current();
    assert_eq!(run(tier.change_from(&names[0], first, TTL)), None, "it is outdated");
    assert_ne!(current(), before, "it is changed all the same");
    for _ in 0..200 {
        let before = current();
        let changed = thread::scope(|scope| {
            scope.spawn(|| run(other.change(&names, TTL)));
            run(tier.change_from(&names[0], before, TTL))
        });
        assert_ne!(changed, Some(current()), "the other change is lost");
    }
}

pub fn callers_that_create_a_marker_agree_on_it(make: Make<'_>) {
    let tiers = [(); 4].map(|()| connect(make));
    for _ in 0..50 {
        let names = names(2);
        let created = thread::scope(|scope| {
            let names = &names;
            let racers =
                tiers.each_ref().map(|tier| scope.spawn(move || run(tier.create(names, TTL)).markers));
            racers.map(|racer| racer.join().expect("no panic"))
        });
        assert!(created.iter().all(|markers| *markers == created[0] && !markers.contains(&None)));
    }
}

pub fn a_change_gives_each_marker_a_new_value(make: Make<'_>) {
    let tier = connect(make);
    let other = connect(make);
    let names = names(3);
    let mut seen: HashSet<Marker> =
        run(tier.create(&names[..1], TTL)).markers.into_iter().flatten().collect();
    for round in 1..=10 {
        run(tier.change(&names, TTL));
        seen.extend(run(other.read(None, &names)).markers.into_iter().flatten());
        assert_eq!(seen.len(), 1 + 3 * round);
    }
}

/// The markers of a tier without a `max_ttl` may stay.
pub fn values_and_markers_expire(make: Make<'_>) {
    let tier = connect(make);
    let value = name("value");
    let names = names(2);
    let short = Duration::from_millis(20);
    // Before the writes, because the thread may pause after them.
    let begin = Instant::now();
    run(tier.replace(&value, b"", Some((Bytes::from_static(b"short"), short))));
    run(tier.create(&names[..1], short));
    run(tier.change(&names[1..], short));
    loop {
        let read = run(tier.read(Some(&value), &names));
        if read.value.is_none() && (read.markers == [None, None] || tier.max_ttl().is_none()) {
            break;
        }
        assert!(begin.elapsed() < LIMIT, "after {LIMIT:?} there still is {read:?}");
        thread::yield_now();
    }
    assert!(begin.elapsed() + Duration::from_millis(5) >= short / 2, "they expired too early");
}

/// A tier may return no lease. But if it does, it must report changes.
pub fn a_changed_marker_is_reported_to_other_connections(make: Make<'_>) {
    let (send, reported) = mpsc::channel();
    let near = connect_with(make, move |marker| drop(send.send(marker.map(str::to_owned))));
    let far = connect(make);
    let names = names(3);
    for marker in &names {
        let created = run(near.create(&names, TTL));
        let read = run(near.read(None, &names));
        if created.lease.is_none() && read.lease.is_none() {
            return;
        }
        run(far.change(std::slice::from_ref(marker), TTL));
        let begin = Instant::now();
        loop {
            let left = LIMIT.checked_sub(begin.elapsed()).expect("the change is reported");
            // Reports of other markers, and of everything, are allowed.
            match reported.recv_timeout(left).expect("the change is reported") {
                Some(other) if other != *marker => {}
                _ => break,
            }
        }
    }
}

/// A read that returns a lease comes after the reports of all earlier changes. `catch_up` relies on that.
pub fn a_read_with_a_lease_follows_the_reports_of_earlier_changes(make: Make<'_>) {
    let (send, reported) = mpsc::channel();
    let near = connect_with(make, move |marker| drop(send.send(marker.map(str::to_owned))));
    let far = connect(make);
    let changed = names(1);
    let other = names(1);
    for _ in 0..20 {
        let created = run(near.create(&changed, TTL));
        run(far.change(&changed, TTL));
        let read = run(near.read(None, &other));
        if created.lease.is_some() && read.lease.is_some() {
            let reports: Vec<_> = reported.try_iter().collect();
            assert!(reports.contains(&None) || reports.contains(&Some(changed[0].clone())), "{reports:?}");
        }
    }
}

/// A connection gets no report of its own changes. Otherwise the markers that a load creates would invalidate
/// its value, and a changed marker would invalidate the value that was just put.
pub fn a_connection_is_not_told_of_its_own_changes(make: Make<'_>) {
    let (send, reported) = mpsc::channel();
    let near = connect_with(make, move |marker| drop(send.send(marker.map(str::to_owned))));
    let names = names(3);
    for _ in 0..20 {
        run(near.read(None, &names));
        run(near.create(&names, TTL));
        run(near.change(&names, TTL));
    }
    run(near.read(None, &names));
    let concerns_us = |marker: Option<String>| marker.is_none_or(|marker| names.contains(&marker));
    assert!(!reported.try_iter().any(concerns_us));
}

pub fn the_tier_works_inside_a_tokio_runtime(make: Make<'_>) {
    let runtime = tokio::runtime::Builder::new_current_thread().build().expect("a runtime can be built");
    let tier = connect(make);
    let names = names(2);
    runtime.block_on(async {
        let created = tier.create(&names, TTL).await.expect("the tier answers");
        assert_eq!(tier.read(None, &names).await.expect("the tier answers").markers, created.markers);
    });
    // Inside the runtime, because a tier may stop one of its own.
    runtime.block_on(async move { drop(tier) });
}
