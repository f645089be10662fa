//! Views of a cache, and its state.

use super::HydraCache;
use crate::audit::AuditReport;
use crate::audit::caches::audit_report;
use crate::cache::key_ops::KeyOps;
use crate::cache::typed::TypedCache;
use crate::entry::value::{MemoryValue, ValueFormat};
use crate::event::CacheDiagnostics;
use crate::sharing::tier_protocol::tier_status;
use crate::sharing::tier_storage::TierStatus;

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

    /// The state of the second tier; `None` without one. See
    /// [`LocalBuilder::tier`](crate::LocalBuilder::tier).
    pub fn tier_status(&self) -> Option<TierStatus> {
        tier_status(&self.engine)
    }

    /// The disk tier of the cache, with the folder and the limit that settings have given it; `None` without
    /// one. Needs the feature `disk`.
    ///
    /// ```
    /// # use hydracache_runtime as hydracache;
    /// if let Some(disk) = hydracache::Runtime::current().default_cache().disk() {
    ///     println!("{}", disk.info()?);
    /// }
    /// # Ok::<(), hydracache_runtime::Error>(())
    /// ```
    #[cfg(feature = "disk")]
    pub fn disk(&self) -> Option<&crate::sharing::tier_storage::DiskTier> {
        let tier: &dyn std::any::Any = crate::sharing::tier_protocol::tier_of(&self.engine)?;
        tier.downcast_ref()
    }

    /// What the [`Audit`](crate::Audit) has found; `None` if it is off. An answer counts as outdated after
    /// its grace period.
    pub fn audit_report(&self) -> Option<AuditReport> {
        audit_report(&self.engine)
    }

    /// The counters and the content of the cache. Visits every entry: O(entries).
    #[doc(alias = "entry_count", alias = "len")]
    pub async fn diagnostics(&self) -> CacheDiagnostics {
        self.engine.diagnostics()
    }

    /// Removes all expired and invalidated entries now. Returns their number. O(entries + tags).
    ///
    /// A background thread does this regularly. Call it in tests, or to free the memory at once. Expired
    /// states that a running recursion may still use stay.
    #[doc(alias = "run_pending_tasks")]
    pub fn sweep(&self) -> u64 {
        self.engine.sweep()
    }
}
