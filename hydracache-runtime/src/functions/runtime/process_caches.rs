//! Every cache belongs to the runtime of its process, also if nobody has passed it there: `enabled = false`
//! switches it off, and the actuator shows it.

use std::sync::LazyLock;

use super::{INSTALLED, Runtime};
use crate::base::error::Error;
use crate::cache::HydraCache;
use crate::cache::builder::LocalBuilder;
use crate::engine::all_engines;
use crate::functions::auditing;
use crate::functions::config::HydraCacheConfig;
use crate::functions::config::of_caches::InRuntime;
use crate::functions::{memoized, submitted};

/// Whether the environment leaves caching on. This counts as long as no runtime is installed.
static ENABLED_BY_ENVIRONMENT: LazyLock<bool> = LazyLock::new(|| {
    let mut problems = Vec::new();
    let is_enabled = HydraCacheConfig::from_environment().is_enabled(&mut problems);
    if !is_enabled {
        let problems: Vec<_> = problems.iter().map(ToString::to_string).collect();
        tracing::warn!(?problems, "the environment switches all caching off");
    }
    is_enabled
});

/// Whether the installed runtime, or else the environment, leaves caching switched on.
pub fn is_caching_enabled() -> bool {
    match INSTALLED.get() {
        Some(installed) => installed.runtime.is_enabled(),
        None => *ENABLED_BY_ENVIRONMENT,
    }
}

impl LocalBuilder {
    /// Builds the cache, or returns an error that lists all invalid settings.
    ///
    /// # Errors
    ///
    /// [`Configuration`](crate::ErrorKind::Configuration) for invalid settings.
    /// [`Backend`](crate::ErrorKind::Backend) if the thread for the invalidation bus cannot be started.
    ///
    /// # Panics
    ///
    /// If a test asks for an [`audit`](Self::audit) in a program without that feature.
    pub fn try_build(self) -> Result<HydraCache, Error> {
        submitted::register_all_entities();
        memoized::log_problems();
        let cache = self.start()?;
        if !cache.engine.config().is_standalone && !is_caching_enabled() {
            cache.engine.writer().switch_off();
        }
        auditing::start(&cache.engine, None);
        Ok(cache)
    }
}

impl Runtime {
    /// The caches of the process that were passed to no runtime. Only the installed runtime has them.
    pub(crate) fn other_caches(&self) -> Vec<HydraCache> {
        if !self.is_installed() {
            return Vec::new();
        }
        let others = all_engines().filter(|engine| {
            !engine.config().is_standalone && engine.attachments.get::<InRuntime>().is_none()
        });
        others.map(|engine| HydraCache { engine }).collect()
    }

    /// Applies `enabled` and `audit` to the memoized functions. Only for the installed runtime.
    pub(in crate::functions) fn switch_memoized(&self) {
        memoized::set_enabled(self.is_enabled());
        if let Some(audit) = self.audit() {
            auditing::memoized::start_in_process(audit);
        }
    }

    /// Applies `enabled = false` and `audit` to the caches that were built before this runtime was installed.
    pub(in crate::functions) fn switch_other_caches(&self) {
        if let Some(audit) = self.audit() {
            // Caches that are built from now on take their audit from there.
            auditing::OF_PROCESS.get_or_init(|| audit.clone());
            for cache in &self.other_caches() {
                auditing::start(&cache.engine, Some(audit));
            }
        }
        if !self.is_enabled() {
            for cache in &self.other_caches() {
                cache.engine.writer().switch_off();
            }
        }
    }
}
