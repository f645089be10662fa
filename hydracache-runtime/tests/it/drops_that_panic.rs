//! A value that panics when it is dropped, at the moment in which a load of its key begins.

use std::sync::Arc;

use hydracache_runtime::{Error, HydraCache};

use crate::intents_and_drops::EvictsMeanwhile;
use crate::support::{plain, ready, tagged};

#[derive(Debug)]
struct Value {
    panics: bool,
}

impl Drop for Value {
    fn drop(&mut self) {
        assert!(!self.panics, "this value always panics");
    }
}

#[test]
fn a_load_returns_its_value_although_the_old_one_panics() {
    let store = EvictsMeanwhile { during_peek: true, ..Default::default() };
    let cache = HydraCache::local().store(store).build();
    let values = cache.typed_memory_only::<Arc<Value>>("values");
    values.put("k", Arc::new(Value { panics: true }), tagged("old")).local().unwrap();
    cache.invalidate_tag("old").local().unwrap();
    let load = || {
        ready(values.get_or_load("k", plain(), async || Ok::<_, Error>(Arc::new(Value { panics: false }))))
    };
    assert!(!load().unwrap().panics);
    assert!(!load().unwrap().panics);
    assert_eq!((cache.stats().loads, cache.stats().hits), (1, 1));
}
