//! A call inside a loader that runs without the cache. The loader depends on its key and tags all the same.

use super::function::Values;
use crate::engine::Engine;
use crate::entry::options::CacheOptions;
use crate::functions::call_site::CallSite;
use crate::sync::Arc;
use crate::tag::Cells;

#[derive(Debug)]
pub(super) struct Bypass {
    engine: Arc<Engine>,
    stamp: u64,
    key: String,
    options: CacheOptions,
}

impl Bypass {
    /// Notes the key, or all keys of the function. `None` outside a loader.
    pub(super) fn begin(
        engine: &Arc<Engine>,
        site: &CallSite,
        key: Option<&str>,
        spellings: Option<&str>,
    ) -> Option<Box<Self>> {
        let stamp = engine.begin_read()?;
        match key {
            Some(key) => engine.note_key(stamp, key, None),
            None => engine.note_any_key(stamp, site.escaped_namespace()),
        }
        engine.note_unreported();
        let key = key.unwrap_or(site.escaped_namespace()).to_owned();
        Some(Box::new(Self {
            engine: Arc::clone(engine),
            stamp,
            key,
            options: CacheOptions::new().tags(spellings),
        }))
    }

    /// Notes the tags that are known before the value.
    pub(super) fn with_options(mut self: Box<Self>, site: &CallSite, mut options: CacheOptions) -> Box<Self> {
        site.add_defaults(&mut options);
        options.tags.append(&mut self.options.tags);
        self.options = options;
        self.note_tags(site);
        self
    }

    /// Notes the others.
    pub(super) fn finish<V: 'static>(mut self, values: &Values<V>, value: &V) {
        let has_tags_of_value = values.site.tag_templates().iter().any(|tag| tag.contains('|'));
        if let Some(hook) = values.value_hook(&self.options).filter(|_| has_tags_of_value) {
            hook.call(value).extend(&mut self.options);
            self.note_tags(values.site);
        }
    }

    fn note_tags(&self, site: &CallSite) {
        let validity = &self.engine.validity;
        let mut cells = Cells::new(Some(validity.namespace_cell(site.escaped_namespace())));
        // A tag that is too long cannot be invalidated either.
        let _ = validity.take_cells(&mut cells, &self.options.tags);
        self.engine.note_cells(self.stamp, &self.key, &cells);
    }
}
