//! The identity of a cache and of its process, and what is kept with a cache.

use std::any::{TypeId, type_name};
use std::error::Error as StdError;
use std::future::Future;
use std::hash::Hash;

use super::{Problems};
use crate::audit::{replay_after_write, replay_after_write_blocking};
use crate::base::error::{CacheResult, Error, key_preview};
use crate::base::sync::Arc;
use crate::cache::HydraCache;
use crate::cache::bulk;
use crate::cache::key_ops::view::{self, CacheView};
use crate::cache::typed::TypedCache;
use crate::engine::{self, Initiator};
use crate::entry::options::CacheOptions;
use crate::entry::value::{CacheValue, MemoryValue};
use crate::functions::entity::CacheEntity;
use crate::functions::entity::in_types::Sight;
use crate::functions::entity::shown::shape_of;
use crate::functions::submitted;
use crate::invalidation::CacheInvalidation;
use crate::invalidation::receipt::WriteReceipt;
use crate::key::KeyRoom;
use crate::key::tag::{Reserved, Tag, entities};
use crate::load::admit;
use crate::load::background::Adoptable;
use crate::sharing;

/// The one state that `hydracache-db` keeps with a cache. The first call creates it.
pub fn state_of<T: Send + Sync + 'static>(cache: &HydraCache, new: impl FnOnce() -> T) -> Arc<T> {
    let state = cache.engine.db_state.get_or_init(|| Arc::new(new()));
    Arc::clone(state).downcast().expect("there is one type of state")
}

/// The problems of a cache. Add one with [`report!`].
pub fn problems_of(cache: &HydraCache) -> &Problems {
    cache.engine.problems()
}

/// The id of this process, without a system call.
pub fn process_id() -> u32 {
    crate::base::sync::fork::process_id()
}

/// A number that no other cache of this process has or had.
pub fn cache_id(cache: &HydraCache) -> u64 {
    cache.engine.id()
}

/// Whether both handles belong to the same cache.
pub fn is_same_cache(one: &HydraCache, other: &HydraCache) -> bool {
    Arc::ptr_eq(&one.engine, &other.engine)
}
