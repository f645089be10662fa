//! Calls whose rows do not match their keys. Such a call starts again without the cache.
//!
//! | the body returns | then |
//! |---|---|
//! | several rows for one key, such as the comments of a post | An entry holds one row. So the call gives up its load, and all later calls of the function bypass the cache at once. |
//! | no row for a key, and a row that nobody has asked for | That row may be the answer, as `Bob` is for `bob`. So the call returns all that the body returns. |

use std::collections::{HashMap, HashSet};
use std::future::Future;
use std::mem;
use std::pin::Pin;
use std::task::{Context, Poll};

use super::forms::BulkArgument;
use crate::base::sync::PlainMutex;
use crate::cache::bulk::distinct;
use crate::codegen::reads::request::Request;
use crate::codegen::reads::warnings::warn_of;
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::descriptors::function_state::FunctionState;
use crate::functions::runtime::with_function;
use crate::load::bulk::spelling::Spellings;
use crate::problem::ProblemKind;

/// Checks the rows of the queries of one call.
pub(super) struct RowCheck<K, V> {
    site: &'static CallSite,
    /// A map cannot repeat a key.
    is_list: bool,
    /// The call is `one` of the handle, which must never return the row of another key.
    is_for_one_key: bool,
    state: PlainMutex<State<K, V>>,
}

enum State<K, V> {
    /// No key has had several rows so far.
    Unique,
    /// A query of this call has repeated a key, so its load must be given up.
    Repeated,
    /// The call bypasses the cache. It has these keys, each with its first position, and its query these
    /// rows.
    Bypassing { positions: HashMap<K, usize>, rows: Vec<(K, V)> },
}

impl<K: BulkArgument, V> State<K, V> {
    #[cold]
    fn bypassing(keys: &[K]) -> Self {
        Self::Bypassing { positions: first_positions(keys), rows: Vec::new() }
    }
}

impl<K: BulkArgument, V> RowCheck<K, V> {
    pub(super) fn new(site: &'static CallSite, is_list: bool, request: Option<Request>, keys: &[K]) -> Self {
        let state = if is_list && has_several_rows(site) { State::bypassing(keys) } else { State::Unique };
        Self { site, is_list, is_for_one_key: request == Some(Request::One), state: PlainMutex::new(state) }
    }

    /// Whether the call runs without the cache.
    pub(super) fn bypasses(&self) -> bool {
        matches!(*self.state.lock(), State::Bypassing { .. })
    }

    /// The rows that the cache may see. `None` if a key has several: then the query must never return, so
    /// that nothing is stored or shared, and [`watch`](Self::watch) ends the load.
    pub(super) fn admit(&self, rows: Vec<(K, V)>) -> Option<Vec<(K, V)>> {
        if let State::Bypassing { rows: kept, .. } = &mut *self.state.lock() {
            // The rows reach the caller through `take_rows`, past the cache.
            *kept = rows;
            // Without values, a loader around the call depends on every tag that a value could have added.
            return Some(Vec::new());
        }
        if self.is_list && repeats_a_key(rows.len(), &|at| &rows[at].0) {
            *self.state.lock() = State::Repeated;
            report(self.site);
            return None;
        }
        Some(rows)
    }

    /// Polls a load until it returns, or until one of its queries has repeated a key.
    pub(super) fn watch<'a, F>(&'a self, load: &'a mut F) -> Watch<'a, K, V, F> {
        Watch { check: self, load }
    }

    /// Makes the call bypass the cache in its second turn.
    pub(super) fn begin_bypass(&self, keys: &[K]) {
        *self.state.lock() = State::bypassing(keys);
    }

    /// The rows of a call that has bypassed the cache.
    pub(super) fn take_rows(&self) -> Option<Vec<(K, V)>> {
        let State::Bypassing { positions, rows } = &mut *self.state.lock() else { return None };
        let rows = mem::take(rows);
        match places_of_rows(positions, self.is_for_one_key, rows.len(), &|at| &rows[at].0) {
            Some(places) => Some(select(rows, sorted_indices(&places))),
            None => Some(rows),
        }
    }
}

/// The future of [`RowCheck::watch`]. With an `impl Future`, the compiler could not prove some nested calls
/// `Send`.
pub(super) struct Watch<'a, K, V, F> {
    check: &'a RowCheck<K, V>,
    load: &'a mut F,
}

impl<K, V, F: Future + Unpin> Future for Watch<'_, K, V, F> {
    /// `None` if the load must be given up.
    type Output = Option<F::Output>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        if let Poll::Ready(output) = Pin::new(&mut *self.load).poll(context) {
            return Poll::Ready(Some(output));
        }
        if matches!(*self.check.state.lock(), State::Repeated) { Poll::Ready(None) } else { Poll::Pending }
    }
}

/// Returns the key of the row at an index. A function that takes this instead of the rows is compiled once
/// for each type of key, not for each cached function.
type KeyAt<'a, K> = &'a dyn Fn(usize) -> &'a K;

fn repeats_a_key<K: BulkArgument>(rows: usize, key_at: KeyAt<'_, K>) -> bool {
    rows > 1 && distinct((0..rows).map(key_at)).len() < rows
}

/// The position of each row's key in the call, and `None` for a row that the caller does not get. As with the
/// cache, it gets the rows in the order of its keys, and none that the body has prefetched. A row whose key
/// differs from one of them only in case or trailing spaces comes last.
///
/// The result is `None` if the caller gets the rows as they are, because another row may answer a missing
/// key.
fn places_of_rows<K: BulkArgument>(
    positions: &HashMap<K, usize>,
    is_for_one_key: bool,
    rows: usize,
    key_at: KeyAt<'_, K>,
) -> Option<Vec<Option<usize>>> {
    let mut places: Vec<_> = (0..rows).map(|at| positions.get(key_at(at)).copied()).collect();
    let answered: HashSet<_> = places.iter().flatten().collect();
    if answered.len() < positions.len() && places.contains(&None) && !is_for_one_key {
        return None;
    }
    let asked = Spellings::default();
    for (at, place) in places.iter_mut().enumerate() {
        if place.is_none() && asked.resemble(key_at(at), positions.keys()) {
            *place = Some(usize::MAX);
        }
    }
    Some(places)
}

/// The indices of the rows that have a place, sorted by it. Rows with the same place keep their order.
///
/// Sorting the rows themselves would compile the sort again for each cached function.
fn sorted_indices(places: &[Option<usize>]) -> Vec<usize> {
    let mut indices: Vec<_> = (0..places.len()).filter(|at| places[*at].is_some()).collect();
    indices.sort_by_key(|at| places[*at]);
    indices
}

/// The rows at these indices, in that order.
///
/// This is compiled for each cached function, and the loops are much less code than `collect`.
fn select<T>(rows: Vec<T>, indices: Vec<usize>) -> Vec<T> {
    let mut slots = Vec::with_capacity(rows.len());
    for row in rows {
        slots.push(Some(row));
    }
    let mut selected = Vec::with_capacity(indices.len());
    for at in indices {
        if let Some(row) = slots[at].take() {
            selected.push(row);
        }
    }
    selected
}

fn first_positions<K: BulkArgument>(keys: &[K]) -> HashMap<K, usize> {
    keys.iter().enumerate().rev().map(|(at, key)| (key.clone(), at)).collect()
}

fn has_several_rows(site: &'static CallSite) -> bool {
    with_function(site, |state| state.is_some_and(FunctionState::has_several_rows))
}

/// Makes all later calls of the function bypass the cache, and reports that as a problem.
#[cold]
fn report(site: &'static CallSite) {
    with_function(site, |state| {
        if let Some(state) = state {
            state.record_several_rows();
        }
    });
    warn_of(site, ProblemKind::SeveralRows, &"`by` has given several rows the same key");
}
