//! [`Uncached`]: keeps a cache from serving the values whose changes its feed misses.

use crate::base::sync::Arc;
use crate::cache::HydraCache;
use crate::engine::Initiator;
use crate::entry::unfollowed::{Missed, name_of};
use crate::event::Counters;
use crate::functions::descriptors::call_site::CallSite;
use crate::key::tag::implied;

const FEED: Initiator<'static> = Initiator::Node("outbox");

/// While it exists, some values of a cache are loaded by each call, and so is all that is made of them.
#[derive(Debug)]
#[must_use = "the values are cached again when it is dropped"]
pub struct Uncached {
    cache: HydraCache,
    number: u64,
    /// Set if it concerns only one function.
    namespace: Option<&'static str>,
}

impl Uncached {
    /// The values that the invalidation of these tags would reach, with any ids.
    pub fn like_tags<'a>(cache: &HydraCache, samples: impl Iterator<Item = &'a str>) -> Self {
        let names = samples.flat_map(implied::with_forms).map(|tag| name_of(&tag).to_owned());
        Self::new(cache, Missed::Tags(names.collect()), None)
    }

    /// All values that have tags.
    pub fn with_any_tag(cache: &HydraCache) -> Self {
        Self::new(cache, Missed::AnyTag, None)
    }

    pub(super) fn function(cache: &HydraCache, site: &'static CallSite, counters: Arc<Counters>) -> Self {
        let namespace = site.escaped_namespace();
        Self::new(cache, Missed::Function { namespace, counters }, Some(namespace))
    }

    /// The invalidation comes second, so it catches the loads that have not seen the record.
    fn new(cache: &HydraCache, missed: Missed, namespace: Option<&'static str>) -> Self {
        let number = cache.engine.validity.unfollowed.add(missed);
        let uncached = Self { cache: cache.clone(), number, namespace };
        uncached.invalidate_memory();
        uncached
    }

    /// No index leads from the name of a tag to its entries, so tags take a flush.
    fn invalidate_memory(&self) {
        match self.namespace {
            Some(namespace) => self.cache.engine.writer().invalidate_namespace(namespace, FEED),
            None => self.cache.engine.writer().flush(FEED),
        }
    }
}

impl Drop for Uncached {
    /// The invalidation comes first, because a running load may have read a row whose change was missed.
    fn drop(&mut self) {
        self.invalidate_memory();
        self.cache.engine.validity.unfollowed.remove(self.number);
    }
}
