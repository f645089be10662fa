//! Connects a cache to its [audit](crate::audit).

use std::sync::Weak;

use super::write_targets::{Target, Write, Writes};
use super::{Engine, Initiator, open_writes};
use crate::audit::{Audit, AuditReport, Auditor, Mode, Suspect, process};
use crate::entry::Entry;
use crate::key::without_version;
use crate::nested::Kind;
use crate::observe::journal::Scope;
use crate::sync::{Arc, PlainMutex};
use crate::tag::forms;

static AUDITED: PlainMutex<Vec<Weak<Engine>>> = PlainMutex::new(Vec::new());

/// The caches that have an audit.
pub(crate) fn audited_engines() -> Vec<Arc<Engine>> {
    AUDITED.lock().iter().filter_map(Weak::upgrade).collect()
}

impl Engine {
    /// Only the first call has an effect, so the builder wins over the environment.
    pub(crate) fn start_audit(self: &Arc<Self>, audit: &Audit) {
        let auditor = (audit.mode != Mode::Off)
            .then(|| Box::new(Auditor::new(audit.clone(), self.config.system_clock.is_none())));
        if self.auditor.set(auditor).is_ok() && self.auditor().is_some() {
            // Findings name the writes since the load.
            self.observe();
            let mut all = AUDITED.lock();
            all.retain(|known| known.strong_count() > 0);
            all.push(Arc::downgrade(self));
        }
    }

    #[inline]
    pub(crate) fn auditor(&self) -> Option<&Auditor> {
        self.auditor.get()?.as_deref()
    }

    /// Whether a call could still get this answer.
    pub(crate) fn is_served(&self, Suspect { key, entry, is_remote, .. }: &Suspect) -> bool {
        if *is_remote {
            let written =
                self.version_table().version(Kind::Key, &without_version(key.as_str())).last_invalidated();
            return self.may_answer()
                && entry.is_usable(self.now())
                && self.validity.is_valid(entry)
                && written <= entry.stamp;
        }
        self.peek_fresh(key.as_ref()).is_some_and(|stored| Arc::ptr_eq(&stored, entry))
    }

    /// Whether a write explains the difference: it is still running, or has invalidated the entry during the
    /// check. In this order, because a write is closed after its invalidations.
    pub(crate) fn is_explained(&self, suspect: &Suspect) -> bool {
        suspect.is_during_write
            || self.has_open_write(suspect.key.as_str(), &suspect.entry)
            || (!self.is_served(suspect) && self.now() < suspect.entry.fresh_until())
    }

    /// Whether a write is running that will invalidate the entry.
    pub(crate) fn has_open_write(&self, key: &str, entry: &Entry) -> bool {
        let caches = open_writes::caches_that_reach(key, entry);
        caches.iter().filter_map(Weak::upgrade).any(|cache| cache.concerns(self, entry))
    }

    /// Whether the invalidations of this cache can reach an entry of `home`.
    fn concerns(&self, home: &Self, entry: &Entry) -> bool {
        let read = self.version_table.get().zip(entry.dependencies());
        self.id == home.id
            || read.is_some_and(|(own, all)| all.others().any(|other| std::ptr::eq(other, Arc::as_ptr(own))))
    }

    /// Tells the audits of a change of this cache. Call it after the change.
    #[inline]
    pub(crate) fn excuse_suspects(&self, scope: Scope, target: &str, by: Initiator<'_>) {
        if process::is_used() && !matches!(by, Initiator::At(place) if open_writes::is_open_at(place)) {
            self.excuse_reached(scope, target);
        }
    }

    #[cold]
    fn excuse_reached(&self, scope: Scope, target: &str) {
        let mut change = Writes::NONE;
        change.add(&match scope {
            Scope::Tag => Write::begin(forms::all(target).map(|form| Target::Tag(form.into_owned()))),
            _ => Write::begin([Target::Keys(without_version(target).into())].into_iter()),
        });
        for home in audited_engines() {
            let is_reached = |suspect: &Suspect| {
                self.concerns(&home, &suspect.entry)
                    && (scope == Scope::Everything
                        || change.reach_entry(suspect.key.as_str(), &suspect.entry))
            };
            home.auditor().inspect(|auditor| auditor.excuse(home.now(), is_reached));
        }
    }

    /// Whether invalidations may come from other processes.
    pub(crate) fn hears_of_others(&self) -> bool {
        self.has_bus() || self.has_follower.get().is_some() || self.second_tier().is_some()
    }

    pub(super) fn judge_suspects(&self) {
        if let Some(auditor) = self.auditor() {
            auditor.judge(self.now(), |suspect| self.is_served(suspect));
        }
    }

    pub(crate) fn audit_report(&self) -> Option<AuditReport> {
        self.judge_suspects();
        self.auditor().map(Auditor::report)
    }
}
