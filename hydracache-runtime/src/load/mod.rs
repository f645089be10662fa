//! A whole call in six steps: [`look_up`], [`decide`], [`claim`], [`load`], [`commit`], [`notify`].
//!
//! A call first asks the front of its thread (`memory/front`), where most hits end. Annotated functions then
//! come here from `codegen/lookup.rs`, calls by hand from `cache/key_ops`. [`run_blocking`] shows the last
//! four steps in their order. `drive.rs` does the same for async callers, so both kinds share loads.
//!
//! | if | read |
//! |---|---|
//! | another caller loads the key | `call/mod.rs` |
//! | the value may be in a second tier, or at the owner of the key | `elsewhere.rs` |
//! | the loader waits, fails or panics | `leader.rs`, `open_claim.rs`, `error_sharing.rs`, `stale_fallback.rs` |
//! | the caller gives up | `detached.rs`, `task_scope.rs` |
//! | the loader calls cached functions | `nested/mod.rs` |
//! | the audit checks a hit | `check.rs`, `finding.rs`, `round.rs` |
//! | settings depend on the value | `build.rs`, `value_hook.rs` |

mod build;
mod bypass;
mod call;
mod check;
pub(crate) mod detached;
mod drive;
mod elsewhere;
pub(crate) mod error_sharing;
mod finding;
mod key_ops;
pub(crate) mod leader;
mod loaded;
mod looked;
mod open_claim;
mod params;
mod round;
pub(crate) mod spawn;
mod stale_fallback;
pub(crate) mod task_scope;
pub(crate) mod value_hook;

use std::time::Duration;

use tracing::Span;

use self::build::{Built, Found, Place};
use self::key_ops::HitAction;
use self::leader::Leader;
use crate::engine::{Claim, Edge, Ending, LoadMode, enter, own_write};
use crate::entry::cached::Source;
use crate::entry::load_policy::{Decision, LoadPolicy};
use crate::entry::read::ReadError;
use crate::entry::value::{MemoryValue, ValueFormat};
use crate::fault_injection::{PlantedBug, planted};
use crate::flights::FlightResult;
use crate::key::KeyRef;
use crate::nested::Written;
use crate::sync::stack::with_room;
use crate::sync::{Arc, block_on};

pub use bypass::Bypass;
pub(crate) use call::{Call, Step};
pub(crate) use check::{Audited, Check, may_be_due};
pub(crate) use key_ops::{Function, KeyOps, Namespace};
pub(crate) use loaded::Loaded;
pub(crate) use looked::{Looked, Verdict};
pub(crate) use params::{Body, Failure, LoadParams};

/// Step 1. Asks the store for a valid entry. It must be fresh, unless the call has a `policy` that allows
/// others.
#[inline]
pub(crate) fn look_up(ops: &KeyOps<'_>, key: KeyRef<'_>, policy: Option<&LoadPolicy>) -> Looked {
    let engine = ops.engine;
    let early = planted(PlantedBug::WatchedBeforeNoted).then(|| engine.events().watched());
    // Noted first: if the fronts were voided before, the reason is already visible.
    let noted = engine.memory.note_version(key);
    let watched = early.unwrap_or_else(|| engine.events().watched());
    let in_loader = engine.begin_read();
    let found = match policy {
        None => engine.get_fresh(key).map(|entry| (entry, Decision::Hit)),
        Some(policy) => engine.get_usable(key, policy),
    };
    let found = found.filter(|(entry, _)| !ops.is_cleared(entry));
    if let Some(stamp) = in_loader {
        ops.note_read(stamp, key, found.as_ref().map(|(entry, _)| &**entry));
    }
    Looked { found, noted, watched, is_nested: in_loader.is_some() }
}

/// Step 2. Returns the value, returns it and refreshes it, or loads. `background` says whether a refresh is
/// possible.
#[inline]
pub(crate) fn decide<'e, T: MemoryValue>(
    ops: &KeyOps<'_>,
    key: KeyRef<'_>,
    looked: &'e Looked,
    format: &ValueFormat<T>,
    policy: Option<&LoadPolicy>,
    accepts: impl FnOnce(&T) -> bool,
    background: impl FnOnce() -> bool,
) -> Verdict<'e, T> {
    let Some((entry, decision)) = &looked.found else { return Verdict::Load };
    if own_write::outdates_entry(key.as_str(), entry) {
        return Verdict::Load;
    }
    let auditor = ops.engine.auditor();
    if auditor.is_some_and(|auditor| {
        auditor.is_dry_run() && (*decision != Decision::Hit || entry.stored.is_failure())
    }) {
        return Verdict::Load;
    }
    let value = match entry.stored.read(format, ops.engine.codec(), ops.version) {
        Ok(value) => value,
        Err(ReadError::Failure(error)) => return Verdict::Error(error, entry),
        // An unreadable value is loaded again. It is counted when that load starts.
        Err(_) => return Verdict::Load,
    };
    if !accepts(value) {
        return Verdict::Rejected(entry);
    }
    let Some(policy) = policy.filter(|_| *decision != Decision::Hit) else {
        ops.hit(key, entry);
        if auditor.is_some_and(|auditor| check::is_due(ops.engine, auditor, ops.function(), key)) {
            return Verdict::Check(entry);
        }
        return Verdict::Value { value, entry, source: Source::Hit, refreshes: false };
    };
    match ops.serve_expiring(key, entry, *decision, policy, background()) {
        HitAction::Serve(source) => Verdict::Value { value, entry, source, refreshes: false },
        HitAction::ServeAndRefresh(source) => Verdict::Value { value, entry, source, refreshes: true },
        HitAction::Load => Verdict::Load,
    }
}

/// Steps 3 to 6 on a thread that may block. `copy` lets the audit run the loader twice.
pub(crate) fn run_blocking<T: MemoryValue, E, O, L: FnOnce() -> O>(
    call: &mut Call<T, E>,
    (loader, copy): Body<L>,
    split: fn(O) -> Result<T, E>,
) -> Result<Loaded<T>, Failure<E>> {
    if let Some(check) = call.take_check() {
        let (again, run) = (copy.map(|copy| copy(&loader)), |loader: L| async move { split(loader()) });
        return block_on(Box::pin(check.run(run(loader), again.map(run)))).map_err(Failure::Loader);
    }
    loop {
        match claim(call) {
            Step::Done(result) => return result,
            Step::Wait(waiting) => block_on(waiting),
            Step::Leads => break,
        }
    }
    let _edge = Edge::lead(&call.own);
    let result = lead_blocking(&mut call.leader(None), || split(loader()));
    call.or_stale(result)
}

/// Steps 4 to 6 on a thread that may block.
pub(crate) fn lead_blocking<T: MemoryValue, E>(
    leader: &mut Leader<T, E>,
    loader: impl FnOnce() -> Result<T, E>,
) -> Result<Loaded<T>, Failure<E>> {
    if leader.may_look_elsewhere()
        && let Some(found) = block_on(Box::pin(leader.look_elsewhere()))
    {
        return block_on(Box::pin(leader.check_found(found, async { loader() })));
    }
    let span = leader.claim.span();
    let result = load(leader.claim(), &span, loader);
    finish(leader, &span, result)
}

/// Step 3. Claims the key, which makes the call the *leader* of its load. If another caller has claimed it,
/// joins the flight of that load and waits (single-flight). Never blocks.
#[inline]
fn claim<T: MemoryValue, E>(call: &mut Call<T, E>) -> Step<T, E> {
    if let Some(kept) = call.kept_by_recursion() {
        return Step::Done(kept);
    }
    if call.claim_free_key() { Step::Leads } else { call.next() }
}

/// Step 4. Runs the loader, or polls it once. Cached calls inside it know whose loader they are a part of.
#[inline]
fn load<R>(claim: &Arc<Claim>, span: &Span, loader: impl FnOnce() -> R) -> R {
    let _in_write = claim.enter_in_write();
    enter(claim, || span.in_scope(|| with_room(loader)))
}

/// Steps 5 and 6 with the result of a loader.
#[inline]
pub(crate) fn finish<T: MemoryValue, E>(
    leader: &mut Leader<T, E>,
    span: &Span,
    result: Result<T, E>,
) -> Result<Loaded<T>, Failure<E>> {
    match result {
        Ok(value) => Ok(commit(leader, value, Found::Nowhere)),
        Err(error) => Err(leader.fail_with(span, error)),
    }
}

/// Step 5. Builds the entry and stores it, unless its key was written or one of its tags invalidated since
/// the claim. The caller and the waiters get the value in any case.
fn commit<T: MemoryValue, E>(leader: &mut Leader<T, E>, value: T, found: Found) -> Loaded<T> {
    let Built { entry, source, place } = leader.build(value, found);
    let by = leader.claim.close();
    let (engine, key) = (&leader.claim.engine, leader.claim.key.as_str());
    let _writing =
        (leader.params.mode == LoadMode::ForceReload).then(|| Box::new(engine.writing(Written::Value(key))));
    let result = if place == Place::Caller {
        FlightResult::Abandoned
    } else {
        FlightResult::Value(Arc::clone(&entry))
    };
    let mut ending = Ending::new(&leader.claim, result);
    let stored = ending.store((place == Place::Memory).then_some(&entry), by);
    notify(&mut ending);
    engine.note_entry(key, &entry);
    match place {
        Place::Memory if !stored => leader.claim.note_discard(&entry),
        Place::Memory | Place::Tier => leader.tier_write.store(&leader.claim, &entry),
        Place::Caller => leader.claim.keep_for_recursion(&entry),
        Place::Nowhere => leader.tier_write.refuse(engine, &entry),
    }
    Loaded::new(entry, source, Duration::ZERO)
}

/// Step 6. Wakes the waiters. Each checks that the result is recent enough for it, or starts again at step 3.
#[inline]
fn notify(ending: &mut Ending<'_>) {
    ending.wake_waiters();
    ending.release();
}
