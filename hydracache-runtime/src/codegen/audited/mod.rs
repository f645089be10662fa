//! What generated code tells the audit about a call that missed, or that is checked. `arguments.rs` has what
//! it tells.

mod arguments;

pub use self::arguments::{AuditedCall, Keeping, Printed, keeping, repeated, repeating};
use crate::audit::caches::auditor;
use crate::audit::{Arguments, AuditArguments};
pub use crate::audit::{Comparer, Comparison, Fingerprint, KeptArguments, Repeating, compare_by};
use crate::codegen::function::CachedFn;
use crate::codegen::reads::load::{Load, Pending};
use crate::codegen::reads::reach::Missed;
use crate::engine::Function as _;

/// Selects what the audit can do with an argument. See [`probes`](super::probes).
pub mod audit_probes {
    pub use super::arguments::{CanKeep as _, CanPrint as _, CannotKeep as _, CannotPrint as _, IsData as _};
}

impl<F: CachedFn, R> Load<F, R> {
    /// Lets `describe` tell the audit about the arguments, if the cache has one.
    #[inline]
    #[must_use]
    pub fn audited(mut self, describe: impl FnOnce(&mut AuditedCall)) -> Self {
        if let Some(call) = &mut self.pending.audited_call() {
            describe(call);
            self.pending.keep_arguments(call);
        }
        self
    }
}

impl Pending {
    /// A place for what the audit wants to know of the arguments. `None` if the call is not audited.
    #[inline]
    fn audited_call(&self) -> Option<AuditedCall> {
        let Missed::Load(miss) = &self.miss else { return None };
        let auditor = auditor(&miss.claim.engine)?;
        if !self.values.site.is_audited() {
            return None;
        }
        Some(AuditedCall { arguments: Arguments::default(), keeps: auditor.repeats_calls() })
    }

    /// Moves the described arguments into the miss, which carries them to the audit.
    fn keep_arguments(&mut self, call: &mut AuditedCall) {
        if let Missed::Load(miss) = &mut self.miss {
            miss.extras().told =
                Some(AuditArguments::for_call(self.values.compare, std::mem::take(&mut call.arguments)));
        }
    }
}
