//! Every kind of invalidation reaches thread-local caches.

use hydracache_runtime::{CacheOptions, HydraCache};

use super::{ROW, Scene};
use crate::support::function::{Function, declared_tag, late_tag};
use crate::support::source::Row;

const NEW: Row = Row { version: 1, ..ROW };

/// Changes the cache while the row is thread-local. No later read may return the old one.
fn overtaken(change: impl FnOnce(&Function, &HydraCache)) -> Option<Row> {
    let scene = Scene::new(|cache| cache);
    assert_eq!(scene.get_without_store(), Some(ROW), "the hot cache has the entry");
    change(&scene.function, &scene.function.cache);
    scene.function.get(1)
}

#[test]
fn a_removed_entry() {
    let change = |function: &Function, _: &HydraCache| _ = function.invalidate(1).local().unwrap();
    assert_eq!(overtaken(change), None);
}

#[test]
fn an_entry_removed_by_its_key() {
    let change = |_: &Function, cache: &HydraCache| _ = cache.remove(Function::key(1)).local().unwrap();
    assert_eq!(overtaken(change), None);
}

#[test]
fn an_expired_entry() {
    let change = |function: &Function, _: &HydraCache| _ = function.expire(1).local().unwrap();
    assert_eq!(overtaken(change), None);
}

#[test]
fn a_replaced_entry() {
    assert_eq!(overtaken(|function, _| function.put(NEW).local().unwrap()), Some(NEW));
}

#[test]
fn an_entry_that_another_load_replaces() {
    let scene = Scene::new(|cache| cache);
    let load = || scene.function.refresh(1, || async { NEW });
    futures_util::FutureExt::now_or_never(load()).expect("the loader does not wait");
    assert_eq!(scene.function.get(1), Some(NEW));
}

#[test]
fn an_entry_whose_prefix_is_invalidated() {
    let change = |_: &Function, cache: &HydraCache| {
        let key = Function::key(1);
        // More than the namespace, whose version would already invalidate the entry.
        assert_eq!(cache.invalidate_prefix(&key).local().unwrap(), 1);
    };
    assert_eq!(overtaken(change), None);
}

#[test]
fn an_entry_whose_tag_is_invalidated() {
    for tag in [declared_tag(1), late_tag(1)] {
        assert_eq!(overtaken(|_, cache| cache.invalidate_tag(&tag).local().unwrap()), None, "{tag}");
    }
}

#[test]
fn an_entry_of_a_cleared_function() {
    assert_eq!(overtaken(|function, _| function.clear().local().unwrap()), None);
}

#[test]
fn an_entry_of_a_flushed_cache() {
    assert_eq!(overtaken(|_, cache| cache.flush().local().unwrap()), None);
}

#[test]
fn an_entry_that_a_write_intent_replaces() {
    let change = |_: &Function, cache: &HydraCache| {
        let intent = cache.write_intent(Function::key(1)).unwrap();
        intent.put(NEW, CacheOptions::new()).local().unwrap();
    };
    assert_eq!(overtaken(change), Some(NEW));
}

#[test]
fn an_entry_that_another_thread_removes() {
    let change = |function: &Function, _: &HydraCache| {
        std::thread::scope(|scope| {
            scope.spawn(|| function.invalidate(1).local().unwrap());
        });
    };
    assert_eq!(overtaken(change), None);
}
