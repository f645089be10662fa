//! Views of a cache, and its state.

use super::HydraCache;
use crate::cache::key_ops::KeyOps;
use crate::cache::typed::TypedCache;
use crate::entry::value::{MemoryValue, ValueFormat};
use crate::event::CacheDiagnostics;

/// # Create a typed view
///
/// The methods of a cache require serde's traits, even without a second tier. For any other type that is
/// `Clone + Send + Sync + 'static`, create a view: `cache.typed_memory_only::<Regex>("patterns")`. The view
/// has `get`, `put` and the same loading methods. If a type is not `Clone`, wrap it in an `Arc`.
impl HydraCache {
    /// As [`typed`](Self::typed), for values that are only kept in memory and do not implement serde's
    /// traits.
    pub fn typed_memory_only<T: MemoryValue>(&self, namespace: impl AsRef<str>) -> TypedCache<T> {
        TypedCache::new(self.clone(), namespace.as_ref(), ValueFormat::shared_in_memory())
    }
}

/// # Inspect and maintain
impl HydraCache {
    pub(crate) fn ops(&self) -> KeyOps<'_> {
        KeyOps::raw(&self.engine)
    }

    /// The name of the cache, as set with [`LocalBuilder::name`](crate::LocalBuilder::name).
    pub fn name(&self) -> &str {
        &self.engine.config().name
    }

    /// What the [`Audit`](crate::Audit) has found; `None` if it is off. An answer counts as outdated after
    /// its grace period. Needs the `audit` feature.
    #[cfg(feature = "audit")]
    pub fn audit_report(&self) -> Option<crate::audit::AuditReport> {
        crate::audit::caches::audit_report(&self.engine)
    }

    /// The counters and the content of the cache. Visits every entry: O(entries).
    #[doc(alias = "entry_count", alias = "len")]
    pub async fn diagnostics(&self) -> CacheDiagnostics {
        self.engine.inspector().diagnostics()
    }

    /// Removes all expired and invalidated entries now. Returns their number. O(entries + tags).
    ///
    /// A background thread does this regularly. Call it in tests, or to free the memory at once. Expired
    /// states that a running recursion may still use stay.
    #[doc(alias = "run_pending_tasks")]
    pub fn sweep(&self) -> u64 {
        self.engine.sweeper().sweep()
    }
}
