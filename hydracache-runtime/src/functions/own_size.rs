//! [`OwnSize`]: the `max_capacity` or `max_bytes` of a function.

use std::sync::OnceLock;

use super::call_site::CallSite;
use crate::cache::HydraCache;
use crate::engine::{Engine, Function, untracked_sync};
use crate::memory::Size;

#[derive(Debug, Default)]
pub(crate) enum OwnSize {
    /// The function shares the capacity of its cache.
    #[default]
    None,
    /// Its expression waits for the first use of the function: when the runtime is built, the settings of the
    /// program may not exist yet.
    OfAttribute {
        evaluate: fn() -> Size,
        known: OnceLock<Size>,
        is_in_bytes: bool,
    },
    Configured(Size),
}

impl OwnSize {
    pub(super) fn of_attribute(site: &CallSite) -> Self {
        let is_in_bytes = site.settings().iter().any(|(name, _)| *name == "max_bytes");
        site.facts.size.map_or(Self::None, |evaluate| Self::OfAttribute {
            evaluate,
            known: OnceLock::new(),
            is_in_bytes,
        })
    }

    /// `None` without a size.
    pub(super) fn is_in_bytes(&self) -> Option<bool> {
        match self {
            Self::None => None,
            Self::OfAttribute { is_in_bytes, .. } => Some(*is_in_bytes),
            Self::Configured(size) => Some(size.is_in_bytes()),
        }
    }

    /// Gives the function its room in the cache of a call, unless it has one.
    #[inline]
    pub(crate) fn reserve_in(&self, engine: &Engine, function: &dyn Function) {
        if !matches!(self, Self::None) {
            self.add_partition(engine, function);
        }
    }

    #[inline(never)]
    fn add_partition(&self, engine: &Engine, function: &dyn Function) {
        let size = match self {
            Self::None => return,
            Self::OfAttribute { evaluate, known, .. } => known.get_or_init(|| untracked_sync(evaluate)),
            Self::Configured(size) => size,
        };
        engine.memory.partitions.add(function.namespace_name(), *size);
    }

    /// The problem of a function whose values are counted in bytes, but cannot be measured.
    pub(super) fn problem(&self, site: &CallSite, cache: Option<&HydraCache>) -> Option<String> {
        (site.says_memory_only() && !site.has_weight()).then_some(())?;
        let bounded = match self.is_in_bytes() {
            Some(is_in_bytes) => is_in_bytes.then(|| "it".to_owned())?,
            None => format!("its cache `{}`", cache.filter(|cache| cache.engine.config().in_bytes)?.name()),
        };
        Some(format!(
            "{site} is `memory_only`, but {bounded} is bounded in bytes and cannot measure the values; add a `weight` \
             to the attribute"
        ))
    }
}
