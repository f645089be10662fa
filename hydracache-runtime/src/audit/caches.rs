//! Connects a cache to its audit, and says what the cache knows of a suspect.

use std::any::Any;
use std::sync::Weak;

use super::{Audit, AuditReport, Auditor, Mode, Suspect, open_writes};
use crate::base::sync::{Arc, PlainMutex};
use crate::dependency::Kind;
use crate::engine::{Engine, Initiator, Scope, Target, Write, Writes, all_engines, listen_to_changes};
use crate::entry::Entry;
use crate::key::without_version;
use crate::observe::observe;
use crate::sharing::announcements::is_announced;
use crate::sharing::has_follower;

static AUDITED: PlainMutex<Vec<Weak<Engine>>> = PlainMutex::new(Vec::new());

/// The caches that have an audit.
pub(crate) fn audited_engines() -> Vec<Arc<Engine>> {
    AUDITED.lock().iter().filter_map(Weak::upgrade).collect()
}

/// Gives a cache its audit. Only the first call has an effect, also if it switches the audit off. So the
/// builder wins over the environment.
pub(crate) fn start_audit(engine: &Arc<Engine>, audit: &Audit) {
    if audit.mode == Mode::Off {
        engine.set_checker(None);
        return;
    }
    let has_own_clock = engine.config().system_clock.is_none();
    listen_to_changes(excuse_suspects);
    let is_first = engine.set_checker(Some(Box::new(Auditor::new(audit.clone(), has_own_clock))));
    if is_first {
        // Findings name the writes since the load, and only an observed cache has them in the journal.
        observe(engine);
        let mut all = AUDITED.lock();
        all.retain(|known| known.strong_count() > 0);
        all.push(Arc::downgrade(engine));
    }
}

#[inline]
pub(crate) fn auditor(engine: &Engine) -> Option<&Auditor> {
    (engine.checker()? as &dyn Any).downcast_ref()
}

/// Whether a call could still get this answer.
pub(crate) fn is_served(engine: &Engine, Suspect { key, entry, is_remote, .. }: &Suspect) -> bool {
    // A value of another process need not be in the store, so the store cannot tell. Such a value holds
    // until it expires, or until its tags or its key are invalidated.
    if *is_remote {
        let written = engine
            .tracker()
            .version_table()
            .version(Kind::Key, &without_version(key.as_str()))
            .last_invalidated();
        return engine.leases.may_answer()
            && entry.is_usable(engine.now())
            && engine.validity.is_valid(entry)
            && written <= entry.stamp;
    }
    engine.peek_fresh(key.as_ref()).is_some_and(|stored| Arc::ptr_eq(&stored, entry))
}

/// Whether a write explains the difference: it is still running, or has invalidated the entry during the
/// check. An entry that has merely expired explains nothing.
///
/// A write is closed after its invalidations. So the open writes are asked before the entry: in the other
/// order, a write that ends between the two questions would be seen by neither.
pub(crate) fn is_explained(engine: &Engine, suspect: &Suspect) -> bool {
    suspect.is_during_write
        || has_open_write(engine, suspect.key.as_str(), &suspect.entry)
        || (!is_served(engine, suspect) && engine.now() < suspect.entry.fresh_until())
}

/// Whether a write is running that will invalidate the entry, or has left such a target pending.
pub(crate) fn has_open_write(engine: &Engine, key: &str, entry: &Entry) -> bool {
    let caches = open_writes::caches_that_reach(key, entry);
    caches.iter().filter_map(Weak::upgrade).any(|cache| concerns(&cache, engine, entry))
        || is_awaiting_invalidation(engine, key, entry)
}

/// Whether a pending target, or one that another process has announced, reaches the entry.
fn is_awaiting_invalidation(engine: &Engine, key: &str, entry: &Entry) -> bool {
    let reaches = |cache: &Engine| cache.delayer().is_pending(key, entry) || is_announced(cache, key, entry);
    let has_read_others = entry.dependencies().is_some_and(|all| all.others().next().is_some());
    reaches(engine)
        || (has_read_others && all_engines().any(|cache| concerns(&cache, engine, entry) && reaches(&cache)))
}

/// Whether the invalidations of `engine` can reach an entry of the cache `home`: both are the same cache, or
/// the loader of the entry has read from `engine`.
fn concerns(engine: &Engine, home: &Engine, entry: &Entry) -> bool {
    if engine.id() == home.id() {
        return true;
    }
    let Some(table) = engine.tracker().known_version_table() else { return false };
    let Some(dependencies) = entry.dependencies() else { return false };
    dependencies.others().any(|other| Arc::ptr_eq(other, table))
}

/// Called after each change of any cache. Excuses the suspects that the change reaches, in all audits.
fn excuse_suspects(engine: &Engine, scope: Scope, target: &str, by: Initiator<'_>) {
    // An open write was known before it changed the source. If it did not explain a suspect at the check, it
    // has begun later, and is no excuse.
    if matches!(by, Initiator::At(place) if open_writes::is_open_at(place)) {
        return;
    }
    let mut change = Writes::NONE;
    change.add(&match scope {
        Scope::Tag => Write::begin(Target::of_tag(target).into_iter()),
        _ => Write::begin([Target::Keys(without_version(target).into())].into_iter()),
    });
    for home in audited_engines() {
        let is_reached = |suspect: &Suspect| {
            concerns(engine, &home, &suspect.entry)
                && (scope == Scope::Everything || change.reach_entry(suspect.key.as_key(), &suspect.entry))
        };
        if let Some(auditor) = auditor(&home) {
            auditor.excuse(home.now(), is_reached);
        }
    }
}

/// Whether invalidations may come from other processes.
pub(crate) fn hears_of_others(engine: &Engine) -> bool {
    engine.has_bus() || has_follower(engine)
}

pub(super) fn judge_suspects(engine: &Engine) {
    if let Some(auditor) = auditor(engine) {
        // The announcement of a write in another process may arrive after the check.
        let is_announced = |suspect: &Suspect| is_announced(engine, suspect.key.as_str(), &suspect.entry);
        auditor.judge(engine.now(), |suspect| is_served(engine, suspect) && !is_announced(suspect));
    }
}

pub(crate) fn audit_report(engine: &Engine) -> Option<AuditReport> {
    judge_suspects(engine);
    auditor(engine).map(Auditor::report)
}
