//! Which calls a write disturbs, so that they go through the [gate](crate::scheduler::Gate).
//!
//! A call is *disturbed* if a running or an abandoned write reaches its key, its tags or its stored entry, or
//! if it waits for a *spoiled* load. A load is spoiled if a value that it has read is invalid, or if a call
//! inside it is disturbed or its value is discarded. Calls that arrive later would refuse its outcome.

use std::iter::successors;

use super::value::Value;
use super::{ANY_CALL, MAX_BETWEEN};
use crate::base::fault_injection::{PlantedBug, planted};
use crate::engine::Claim;
use crate::engine::claims::disturbance::Disturbance;

/// Whether a running or an abandoned write reaches the key of a call, its tags, or its stored entry.
#[inline]
pub(crate) fn meets_write(call: &Claim) -> bool {
    let Claim { engine, key, tags, .. } = call;
    (engine.hidings.is_worth_a_look() && is_hidden(call))
        || (engine.in_doubt().has_abandoned() && engine.in_doubt().reaches(key.as_key(), tags))
}

#[cold]
fn is_hidden(call: &Claim) -> bool {
    let Claim { engine, key, tags, .. } = call;
    let expected = Value { key: Some(key.as_key()), tags, inner: None };
    engine.hidings.find(expected, ANY_CALL).is_some()
        || engine
            .memory
            .peek(key.as_ref())
            .is_some_and(|entry| engine.hidings.is_hidden(key.as_ref(), &entry))
}

pub(crate) fn is_spoiled(load: &Claim) -> bool {
    let is_marked = load.disturbance().is_some_and(Disturbance::is_spoiled);
    let has_read_invalid =
        || load.loader.known_reads().and_then(|reads| reads.track(|all| !all.hold())) == Some(true);
    (is_marked || has_read_invalid()) && !planted(PlantedBug::NoLoadIsSpoiled)
}

/// Tells the loads that depend on the value of a call, and their waiters, that a write reaches it.
#[cold]
pub(crate) fn spoil_outer_loads(call: &Claim) {
    let dependent = |inner: &Claim| inner.waiting_load().filter(|_| inner.ancestry.is_tracked());
    for load in successors(dependent(call), |load| dependent(load)).take(MAX_BETWEEN + 1) {
        let was_spoiled = load.disturbance_or_new().spoil();
        if was_spoiled {
            break;
        }
        load.standing.wake_waiters();
    }
}

/// Whether a load around the call may hold the place that the call would wait for. Raw keys share one gate.
pub(crate) fn is_behind_own_gate(call: &Claim) -> bool {
    let function = call.counters_or_direct();
    let mut outer_loads = successors(call.waiting_load(), |load| load.waiting_load()).take(MAX_BETWEEN + 1);
    call.recursion().is_deep() || outer_loads.any(|load| std::ptr::eq(load.counters_or_direct(), function))
}
