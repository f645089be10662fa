//! A call from top to bottom: [`look_up`], [`decide`], claim, load, [`commit`].
//!
//! A call first asks the thread-local cache (`engine/hot_hit.rs`), which serves most hits. Annotated
//! functions then come here from `codegen/lookup.rs`, the manual API and `hydracache-db` from
//! `cache/key_ops`. After a miss they all build the same [`Call`], and [`run`], [`run_blocking`] or
//! [`bulk::load_many`] continues it.
//!
//! | question | read |
//! |---|---|
//! | may this call take this entry? | `admit.rs` |
//! | another caller loads the key | `call/joined.rs` |
//! | the value may be in a second tier, or at the owner of the key | `leader/remote.rs` |
//! | where is a loader called? | `loader.rs` |
//! | what does an outcome depend on, and where is it kept? | `leader/record.rs`, `value_hook.rs`, `bypass.rs` |
//! | the loader waits, fails or panics | `leader/`, `limits.rs`, `error_sharing.rs`, `stale_fallback.rs` |
//! | a refresh, or a caller that gives up | `background.rs` |
//! | calls of a function with `batch` share a query | `batching/` |
//! | the loader calls cached functions | `nested/mod.rs` |
//! | the audit checks a hit | `audit/` |

pub(crate) mod admit;
mod audit;
pub(crate) mod background;
pub(crate) mod batching;
pub(crate) mod bulk;
mod bypass;
mod call;
pub(crate) mod error_sharing;
mod key_ops;
mod leader;
mod limits;
mod loaded;
mod loader;
mod lookup;
mod request;
pub(crate) mod spawn;
mod stale_fallback;
pub(crate) mod value_hook;

use std::future::poll_fn;
use std::pin::pin;
use std::task::{Context, Poll, ready};

use self::call::{Step, Unanswered};
use self::key_ops::HitAction;
use self::leader::{Place, Record};
use self::loader::Watched;
use crate::engine::flights::{FlightResult, Outcome};
use crate::engine::{Completion, Initiator, LoadMode, frame};
use crate::entry::Entry;
use crate::entry::cached::Source;
use crate::entry::load_policy::{Decision, LoadPolicy};
use crate::entry::read::ReadError;
use crate::entry::value::{MemoryValue, ValueFormat};
use crate::fault_injection::{PlantedBug, planted};
use crate::key::KeyRef;
use crate::nested::Written;
use crate::observe::journal::Scope;
use crate::sync::{Arc, block_on};

pub(crate) use audit::{
    before_body, is_extra_run, may_be_due, replay_after_write, replay_after_write_blocking,
};
pub use bypass::Bypass;
pub(crate) use call::Call;
pub(crate) use key_ops::{Function, KeyOps, Namespace};
pub(crate) use leader::{Absence, Leader};
pub(crate) use loaded::Loaded;
pub(crate) use loader::{LoaderFrame, Loading};
pub(crate) use lookup::{Lookup, ReadAction};
pub(crate) use request::{Answer, Body, Failure, Miss, Request, Split};

/// Step 1. Asks the store for a valid entry. It must be fresh, unless the call has a `policy` that allows
/// others.
#[inline]
pub(crate) fn look_up(ops: &KeyOps<'_>, key: KeyRef<'_>, policy: Option<&LoadPolicy>) -> Lookup {
    let engine = ops.engine;
    let insertions = engine.memory.count_insertions(key);
    let in_loader = engine.begin_read();
    let found = match policy {
        None => engine.get_fresh(key).map(|entry| (entry, Decision::Hit)),
        Some(policy) => engine.get_usable(key, policy),
    };
    let found = found.filter(|(entry, _)| !ops.is_cleared(entry));
    if let (Some(stamp), Some((entry, _))) = (in_loader, &found) {
        ops.track_read(stamp, key, entry);
    }
    Lookup { found, insertions, in_loader }
}

/// Step 2. Returns the value, returns it and refreshes it, or loads. `background` says whether a refresh is
/// possible.
#[inline]
pub(crate) fn decide<'e, T: MemoryValue>(
    ops: &KeyOps<'_>,
    key: KeyRef<'_>,
    lookup: &'e Lookup,
    format: &ValueFormat<T>,
    policy: Option<&LoadPolicy>,
    accepts: impl FnOnce(&T) -> bool,
    background: impl FnOnce() -> bool,
) -> ReadAction<'e, T> {
    let Some((entry, decision)) = &lookup.found else { return ReadAction::Load };
    if !admit::may_take(ops.engine, key.as_str(), entry, *decision == Decision::Hit) {
        return ReadAction::Load;
    }
    let value = match entry.stored.read(format, ops.engine.codec(), ops.version) {
        Ok(value) => value,
        Err(ReadError::Failure(error)) => return ReadAction::Error(error, entry),
        // An unreadable value is loaded again. It is counted when that load starts.
        Err(_) => return ReadAction::Load,
    };
    if !accepts(value) {
        return ReadAction::Rejected(entry);
    }
    let Some(policy) = policy.filter(|_| *decision != Decision::Hit) else {
        if audit::is_of_a_caller() {
            ops.hit(key, entry);
        }
        if audit::is_due(ops.engine, ops.function(), key, entry) {
            return ReadAction::Check(entry);
        }
        return ReadAction::Value { value, entry, source: Source::Hit, refreshes: false };
    };
    match ops.serve_expiring(key, entry, *decision, policy, audit::allows_refresh(key, entry) && background())
    {
        HitAction::Serve(source) => ReadAction::Value { value, entry, source, refreshes: false },
        HitAction::ServeAndRefresh(source) => ReadAction::Value { value, entry, source, refreshes: true },
        HitAction::Load => ReadAction::Load,
    }
}

/// Where an async call is after its first poll.
#[allow(clippy::large_enum_variant, reason = "it is moved into a box at once")]
enum Begun<T, E, L, F> {
    Unclaimed(Body<L>),
    Leads(Leader<T, E>, Loading<F>),
}

/// Steps 3 to 5 in an async task. `keep` wraps [`Leader::run`] for a load that has to wait, and so decides
/// what happens to it if the caller gives up.
///
/// This is the fast path: nobody else wants the key, and the loader returns in its first poll. All other
/// calls go on in [`wait_and_load`], which is boxed so that the future of the caller stays small.
#[inline]
pub(crate) fn run<T: MemoryValue, E, L: FnOnce() -> F, F: Future, R: Future<Output = Answer<T, E>>>(
    call: Call<T, E>,
    body: Body<L>,
    split: Split<F::Output, T, E>,
    keep: impl FnOnce(Leader<T, E>, Loading<F>) -> R,
) -> impl Future<Output = Answer<T, E>> {
    let (mut unpolled, mut start, mut rest, watched) = (Some(call), Some((body, keep)), None, Watched::new());
    poll_fn(move |context| {
        watched.poll(context, |context| {
            if let (Some(call), Some((body, keep))) = (&mut unpolled, start.take()) {
                let begun = if call.claim_free_key() {
                    let mut leader = call.leader();
                    let loading = if leader.may_look_remotely() {
                        leader.begin(body.0)
                    } else {
                        let mut frame = LoaderFrame::of(&leader.claim, true);
                        match frame.poll_first(body.0, context) {
                            Ok(output) => {
                                let answer = leader.finish(frame.span(), split(&call.own.key, output));
                                return Poll::Ready(call.or_stale(answer));
                            }
                            Err(future) => frame.go_on(future),
                        }
                    };
                    Begun::Leads(leader, loading)
                } else {
                    Begun::Unclaimed(body)
                };
                rest = unpolled
                    .take()
                    .map(|call| Box::pin(wait_and_load(call, begun, watched.share(), split, keep)));
            }
            let rest = rest.as_mut().expect("a future must not be polled after it returned `Ready`");
            rest.as_mut().poll(context)
        })
    })
}

/// No error of the loader is held across an `await` here, because it need not be `Send`.
async fn wait_and_load<T: MemoryValue, E, L: FnOnce() -> F, F: Future, R: Future<Output = Answer<T, E>>>(
    mut call: Call<T, E>,
    begun: Begun<T, E, L, F>,
    watched: Watched,
    split: Split<F::Output, T, E>,
    keep: impl FnOnce(Leader<T, E>, Loading<F>) -> R,
) -> Answer<T, E> {
    let unanswered = Unanswered::new(&call.own);
    let load = match begun {
        Begun::Leads(leader, loading) => keep(leader, loading),
        Begun::Unclaimed((loader, copy)) => {
            if let Some(check) = call.take_check() {
                let key = &call.own.key;
                let run = move |loader: L| async move { split(key, Box::pin(loader()).await) };
                let again =
                    copy.map(|copy| (copy(&loader), copy)).map(|(spare, copy)| move || run(copy(&spare)));
                return unanswered.answer(Box::pin(check.run(run(loader), again)).await);
            }
            // Step 3: wait for the load of another caller (single-flight), or become the leader.
            if let Some(answer) = poll_fn(|context| claim(&mut call, context)).await {
                return unanswered.answer(answer);
            }
            let leader = call.checked_leader().map_err(Failure::Cache)?;
            let loading = leader.begin(loader);
            keep(leader, loading)
        }
    };
    watched.show_in(&call.own);
    // Steps 4 and 5: `Leader::run` looks in other processes, polls the loader, and commits its outcome.
    unanswered.answer(call.run_with_fallback(pin!(load)).await)
}

/// Steps 3 to 5 on a thread that may block.
pub(crate) fn run_blocking<T: MemoryValue, E, O, L: FnOnce() -> O>(
    call: &mut Call<T, E>,
    (loader, copy): Body<L>,
    split: fn(O) -> Result<T, E>,
) -> Answer<T, E> {
    let mut leader = if call.claim_free_key() {
        call.leader()
    } else {
        if let Some(check) = call.take_check() {
            let run = move |loader: L| async move { split(loader()) };
            let again = copy.map(|copy| (copy(&loader), copy)).map(|(spare, copy)| move || run(copy(&spare)));
            return block_on(Box::pin(check.run(run(loader), again)));
        }
        if let Some(answer) = block_on(poll_fn(|context| claim(call, context))) {
            return answer;
        }
        call.checked_leader().map_err(Failure::Cache)?
    };
    call.or_stale(leader.run_blocking(|| split(loader())))
}

/// Step 3. Returns the answer of another caller's load, or `None` if this call has claimed the key.
fn claim<T: MemoryValue, E>(call: &mut Call<T, E>, context: &mut Context<'_>) -> Poll<Option<Answer<T, E>>> {
    loop {
        match ready!(call.poll_claim(context)) {
            Step::Done(answer) => return Poll::Ready(Some(answer)),
            Step::Leads => return Poll::Ready(None),
            // A bulk load has found nothing, but a single call needs an answer of its own loader.
            Step::Absent => {}
        }
    }
}

/// Step 5, for every outcome. Stores its record, unless the key was written or something in the record was
/// invalidated since the claim. Then passes it on: to the waiters, and to the loader around the call.
#[inline]
fn commit<T: MemoryValue, E>(leader: &mut Leader<T, E>, record: Record) -> Arc<Entry> {
    let Record { outcome, entry, place, is_answer } = record;
    let by = leader.claim.close();
    let (claim, has_value) = (&leader.claim, matches!(outcome, Outcome::Value));
    let (engine, key) = (&claim.engine, claim.key.as_str());
    let refresh = (is_answer && leader.request.mode == LoadMode::ForceReload).then(|| {
        engine.outdate_fills(&claim.key);
        Box::new(engine.writing(Written::Value(key)))
    });
    let is_cacheable =
        has_value || (matches!(outcome, Outcome::Failed(Some(_))) && claim.settings.errors.is_some());
    let result = if place == Place::Caller {
        frame::keep_private();
        FlightResult::Abandoned
    } else {
        FlightResult::Done(outcome, Arc::clone(&entry))
    };
    let mut completion = Completion::new(claim, result);
    let stored = completion.store((place == Place::Memory).then_some(&entry), is_answer, by);
    if place == Place::Caller && is_cacheable {
        // Before the waiters look again, because those in the same recursion may take it.
        claim.keep_for_recursion(&entry);
    }
    completion.notify();
    if let Some(auditor) = engine.auditor().filter(|_| stored) {
        let arguments = leader.extras.as_mut().and_then(|extras| extras.arguments.take());
        audit::record_load(auditor, claim, leader.request.function, &entry, arguments);
    }
    if refresh.is_some() {
        engine.excuse_suspects(Scope::Key, key, Initiator::Caller);
    }
    if has_value || !planted(PlantedBug::FailureWithoutRecord) {
        engine.track_entry(key, &entry);
    }
    claim.check_own_writes(stored || !has_value || matches!(place, Place::Tier | Place::Waiters));
    match place {
        Place::Memory if has_value && !stored => {
            claim.record_discard(&entry);
            if leader.shares_refused(&entry) {
                leader.tier_write.store(claim, &entry);
            }
        }
        Place::Memory if !stored => claim.keep_for_recursion(&entry),
        Place::Memory | Place::Tier if has_value => leader.tier_write.store(claim, &entry),
        _ if is_answer => leader.tier_write.refuse(claim, &entry),
        _ => {}
    }
    entry
}
