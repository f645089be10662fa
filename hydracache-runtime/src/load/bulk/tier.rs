//! The look of a bulk call into other processes, for all keys that it leads at once.

use futures_util::future::BoxFuture;
use futures_util::stream::{FuturesUnordered, StreamExt as _};

use super::query::Leaders;
use crate::engine::Checked;
use crate::load::leader::Taken;
use crate::load::{Leader, Loaded};

/// What other processes have for one key.
pub(super) enum InTier {
    /// The load of the key has ended with this value. The audit may want to `check` it.
    Found { check: Option<Checked>, value: Loaded },
    /// The loader must run for this key.
    Missing(Leader),
}

/// Looks for the keys of all `leaders` concurrently. Returns the position of each key with its result, in the
/// order of `leaders`.
pub(super) fn look_for_all(leaders: Leaders) -> BoxFuture<'static, Vec<(usize, InTier)>> {
    let keys = leaders.len();
    let look = |(order, (at, mut leader)): (usize, (usize, Leader))| async move {
        let found = loop {
            let found = leader.look_remotely(false).await;
            leader.claim.record_look(keys);
            match leader.take_found(found, false) {
                Taken::Value(found) | Taken::Due(found) => break Some(found),
                Taken::Missing => break None,
                Taken::Outdated => {}
            }
        };
        (order, (at, result_of(leader, found)))
    };
    let looks: FuturesUnordered<_> = leaders.into_iter().enumerate().map(look).collect();
    Box::pin(async move {
        let mut results: Vec<_> = looks.collect().await;
        // The looks end in any order, but the loader gets its keys in the order of the leaders.
        results.sort_by_cached_key(|(order, _)| *order);
        results.into_iter().map(|(_, result)| result).collect()
    })
}

fn result_of(leader: Leader, found: Option<Loaded>) -> InTier {
    let Some(value) = found else { return InTier::Missing(leader) };
    // Nobody gets the outcome of a background refresh, so the audit does not check it.
    let check = if leader.claim.refreshes.is_none() { leader.check_of(&value) } else { None };
    InTier::Found { check, value }
}
