//! Connects a cache to its [audit](crate::audit).

use super::Engine;
use crate::audit::{Audit, AuditReport, Auditor, Mode, Suspect};
use crate::key::without_version;
use crate::nested::Kind;
use crate::sync::Arc;

impl Engine {
    /// Only the first call has an effect, so the builder wins over the environment.
    pub(crate) fn start_audit(&self, audit: &Audit) {
        let auditor = (audit.mode != Mode::Off)
            .then(|| Box::new(Auditor::new(audit.clone(), self.config.system_clock.is_none())));
        if self.auditor.set(auditor).is_ok() && self.auditor().is_some() {
            // Findings name the writes since the load.
            self.observe();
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
