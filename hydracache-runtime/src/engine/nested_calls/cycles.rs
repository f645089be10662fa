//! Loads that need their own key without end.
//!
//! A loader that asks for its own key does not wait, but loads the key once more, see `deadlock.rs`. That
//! may be a retry which ends, so it is an error only at a depth that the function would not survive without
//! the cache, or that takes far more stack than its thread has.

use std::collections::HashSet;

use crate::base::error::{Error, ErrorKind, key_preview};
use crate::base::sync::{Arc, stack};
use crate::engine::Claim;
use crate::engine::claims::ancestry::Depth;

/// Each wake-up of an async recursion polls all its levels. So the time grows with the square of the levels
/// that wait, and an endless recursion would take hours to fill the stack.
const MAX_WAITING_LEVELS: u32 = 1_024;

/// The most keys of a batch that an error lists.
const LISTED_KEYS: usize = 10;

impl Depth {
    /// Whether the levels below `start` are too many.
    fn is_endless_since(self, start: Self) -> bool {
        self.waiting_levels - start.waiting_levels > MAX_WAITING_LEVELS
            || stack::is_exhausted_by(
                self.levels - start.levels,
                self.portions.saturating_sub(start.portions),
            )
    }
}

/// An error if a loader for `claims` would repeat its ancestors without end.
///
/// A bulk load is repeated if all its keys are requested again. Rows without a cycle never get there, because
/// at least one row of each load is needed by no other.
#[inline]
pub(crate) fn cycle(claims: &[Arc<Claim>]) -> Option<Error> {
    // A cycle needs two ancestors with the same key, and those are running loads of that key.
    let is_repeated = claims.iter().any(|claim| claim.standing.concurrent_loads() >= 2);
    if is_repeated { find_cycle(claims) } else { None }
}

/// The error for `claims`, if at least two ancestors load the same keys, and too many levels lie below the
/// outermost of them.
#[cold]
fn find_cycle(claims: &[Arc<Claim>]) -> Option<Error> {
    let first = &claims[0];
    // A loader may handle the error and go on. It must not descend that far for each of its calls.
    let is_known = first.parent()?.ancestry.is_in_cycle();
    // If the whole stack of loads is shallow, no part of it is too deep. That spares the search.
    if !is_known && !first.ancestry.depth().is_endless_since(Depth::default()) {
        return None;
    }
    let keys: HashSet<_> = claims.iter().map(|claim| claim.key.as_str()).collect();
    let is_repeated = |load: &Claim| {
        Arc::ptr_eq(&load.engine, &first.engine) && load.served().all(|key| keys.contains(key.as_str()))
    };
    let mut repeated = ancestors(first).filter(|load| is_repeated(load));
    let nearest = repeated.next()?;
    let second = repeated.next()?;
    if !is_known {
        let outermost = repeated.last().unwrap_or(second);
        if !first.ancestry.depth().is_endless_since(outermost.ancestry.depth()) {
            return None;
        }
        // A load is younger than its parent, so the ids fall along the ancestors.
        for load in ancestors(first).take_while(|load| load.id() >= outermost.id()) {
            load.ancestry.record_cycle();
        }
    }
    // The error shows one round of the cycle. `nearest` loads the same keys as `claims`, so it stands for
    // both ends.
    let mut chain: Vec<_> = ancestors(first).take_while(|load| load.id() >= nearest.id()).collect();
    chain.insert(0, nearest);
    Some(error_of(&chain))
}

/// The loads around `claim`, the innermost first.
fn ancestors(claim: &Claim) -> impl Iterator<Item = Arc<Claim>> {
    std::iter::successors(claim.parent(), |load| load.parent())
}

/// The first keys of a load, for a message.
fn listed_keys(load: &Claim) -> String {
    let keys = load.served().take(LISTED_KEYS).map(|key| format!("`{}`", key_preview(key.as_str())));
    keys.collect::<Vec<_>>().join(", ")
}

/// The error that lists the loads of a cycle. `chain` begins with the innermost load.
fn error_of(chain: &[Arc<Claim>]) -> Error {
    let message = format!(
        "a load waits for itself: {}; break this cycle: the loader of one of these keys must not read the next \
         one through the cache",
        chain.iter().rev().map(|load| listed_keys(load)).collect::<Vec<_>>().join(" -> ")
    );
    Error::new(ErrorKind::LoadCycle, message)
}
