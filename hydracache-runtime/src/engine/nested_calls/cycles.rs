//! Loads that need their own key without end.
//!
//! A loader that asks for its own key does not wait, but loads the key once more, see `deadlock.rs`. That
//! may be a retry which ends, so it is an error only at a depth that the function would not survive without
//! the cache.

use std::collections::HashSet;

use crate::base::error::{Error, ErrorKind, key_preview};
use crate::base::sync::{Arc, Ordering, stack};
use crate::engine::claims::claim::{Claim, Depth};

/// Each wake-up of an async recursion polls all its levels. So the time grows with the square of the levels
/// that wait, and an endless recursion would take hours to fill the stack.
const MAX_WAITING_LEVELS: u32 = 1_024;

/// The most keys of a batch that an error lists.
const LISTED_KEYS: usize = 10;

impl Depth {
    /// Whether the levels below `start` are too many.
    fn is_endless_since(self, start: Self) -> bool {
        self.waiting_levels - start.waiting_levels > MAX_WAITING_LEVELS
            || stack::is_exhausted_by(self.levels - start.levels)
    }
}

/// An error if a loader for `claims` would repeat its ancestors without end.
///
/// A bulk load is repeated if all its keys are requested again. Rows without a cycle never get there, because
/// at least one row of each load is needed by no other.
#[inline]
pub(crate) fn cycle(claims: &[Arc<Claim>]) -> Option<Error> {
    claims.iter().any(|claim| claim.concurrent_loads >= 2).then(|| find_cycle(claims))?
}

#[cold]
fn find_cycle(claims: &[Arc<Claim>]) -> Option<Error> {
    let first = &claims[0];
    // A loader may handle the error and go on. It must not descend that far for each of its calls.
    let is_known = first.parent()?.is_in_cycle.load(Ordering::Relaxed);
    if !is_known && !first.depth.is_endless_since(Depth::default()) {
        return None;
    }
    let keys: HashSet<_> = claims.iter().map(|claim| claim.key.as_str()).collect();
    let is_repeated = |load: &Claim| {
        Arc::ptr_eq(&load.engine, &first.engine) && load.served().all(|key| keys.contains(key.as_str()))
    };
    let ancestors = || std::iter::successors(first.parent(), |load| load.parent());
    let mut repeated = ancestors().filter(|load| is_repeated(load));
    let (nearest, second) = repeated.next().zip(repeated.next())?;
    if !is_known {
        let outermost = repeated.last().unwrap_or(second);
        if !first.depth.is_endless_since(outermost.depth) {
            return None;
        }
        for load in ancestors().take_while(|load| load.id() >= outermost.id()) {
            load.is_in_cycle.store(true, Ordering::Relaxed);
        }
    }
    let mut chain: Vec<_> = ancestors().take_while(|load| load.id() >= nearest.id()).collect();
    chain.insert(0, nearest);
    Some(error_of(&chain))
}

/// `chain` begins with the innermost load.
fn error_of(chain: &[Arc<Claim>]) -> Error {
    let name = |load: &Arc<Claim>| {
        let keys = load.served().take(LISTED_KEYS).map(|key| format!("`{}`", key_preview(key.as_str())));
        keys.collect::<Vec<_>>().join(", ")
    };
    let message = format!(
        "a load waits for itself: {}; break this cycle: the loader of one of these keys must not read the next \
         one through the cache",
        chain.iter().rev().map(name).collect::<Vec<_>>().join(" -> ")
    );
    Error::new(ErrorKind::LoadCycle, message)
}
