//! A call inside a loader that runs without the cache. The loader depends on its key and tags all the same.

use super::key_ops::KeyOps;
use super::value_hook::ValueHook;
use crate::engine::Engine;
use crate::entry::options::CacheOptions;
use crate::sync::Arc;
use crate::tag::{Cells, Tag};

/// A read of the source that a loader depends on.
#[derive(Debug)]
pub struct Bypass {
    engine: Arc<Engine>,
    stamp: u64,
    key: String,
}

impl Bypass {
    /// Notes the key, or all keys of the namespace. `since` is the stamp of an earlier snapshot that the read
    /// uses. `None` outside a loader.
    pub(crate) fn begin(ops: &KeyOps<'_>, key: Option<&str>, since: Option<u64>) -> Option<Box<Self>> {
        let (engine, now) = (ops.engine, ops.engine.begin_read()?);
        let (stamp, cells) = (since.unwrap_or(now), Cells::new(ops.namespace_cell()));
        match key {
            Some(key) => engine.note_key(stamp, key, None),
            None => engine.note_any_key(stamp, cells.namespace_name()),
        }
        let key = key.unwrap_or(cells.namespace_name()).to_owned();
        engine.note_cells(stamp, &key, &cells);
        engine.note_unreported();
        Some(Box::new(Self { engine: Arc::clone(engine), stamp, key }))
    }

    pub(crate) fn note_tags(&self, tags: &[Tag]) {
        let mut cells = Cells::default();
        // A tag that is too long cannot be invalidated either.
        let _ = self.engine.validity.take_cells(&mut cells, tags);
        self.engine.note_cells(self.stamp, &self.key, &cells);
    }

    /// Notes the tags that depend on the value.
    pub fn note_value<V>(&self, hook: &ValueHook<V>, value: &V) {
        let mut options = CacheOptions::new();
        hook.call(value).extend(&mut options);
        self.note_tags(&options.tags);
    }
}
