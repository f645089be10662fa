//! A call that runs without the cache. A loader around it still gets its record.

use std::task::{Context, Poll, ready};

use super::admit::is_outdated_by_own_write;
use super::key_ops::KeyOps;
use super::leader::{depend_on_every_tag, entry_without_value};
use super::value_hook::ValueHook;
use crate::base::sync::Arc;
use crate::engine::answer::{Answer, Failure, Loaded};
use crate::engine::loader::{Cancel, Loader};
use crate::engine::{Engine, EntrySpec, frame};
use crate::entry::content::AnyValue;
use crate::entry::options::CacheOptions;
use crate::entry::validity::ReadStamp;
use crate::key::tag::{EntryTags, Tag};
use crate::load::loader_frame::LoaderFrame;

/// A read of the source that a loader depends on. Dropping it passes its record on: that of a failure, unless
/// it was [finished](Self::finish).
#[derive(Debug)]
pub struct Bypass {
    engine: Arc<Engine>,
    read_stamp: ReadStamp,
    /// `None`: any key of the namespace.
    key: Option<String>,
    spec: EntrySpec,
    lacks_tags: bool,
    has_value: bool,
}

impl Bypass {
    /// Whether a loader is interested in the current call. In a write, even an independent one is.
    pub(crate) fn is_needed() -> bool {
        frame::is_tracked() || frame::with_writes(|_| ()).is_some()
    }

    /// Tracks the key, or all keys of the namespace. `since` is the stamp of an earlier snapshot that the
    /// read uses.
    pub(crate) fn begin(ops: &KeyOps<'_>, key: Option<&str>, since: Option<u64>) -> Option<Box<Self>> {
        let engine = Self::is_needed().then(|| Arc::clone(ops.engine))?;
        let (is_tracked, now) = (engine.begin_read().is_some(), engine.read_stamp());
        let read_stamp = ReadStamp { stamp: since.unwrap_or(now.stamp), ..now };
        let spec = EntrySpec { tags: EntryTags::new(ops.namespace_version()), ..EntrySpec::default() };
        match key {
            _ if !is_tracked => {}
            Some(key) => engine.track_key(read_stamp.stamp, key, None),
            None => engine.track_any_key(read_stamp.stamp, spec.tags.namespace_name()),
        }
        let key = key.map(str::to_owned);
        Some(Box::new(Self { engine, read_stamp, key, spec, lacks_tags: false, has_value: false }))
    }

    pub(crate) fn add_tags(&mut self, tags: &[Tag]) {
        // A tag that is too long cannot be invalidated either.
        let _ = self.spec.tags.add(tags);
    }

    /// Adds the tags and the time to live that a load would have.
    pub(crate) fn add_options(&mut self, options: &CacheOptions, has_tags_of_value: bool) {
        self.add_tags(&options.tags);
        self.spec.settings = self.engine.settings(options, 0).unwrap_or_default();
        self.lacks_tags = has_tags_of_value;
    }

    /// The read has returned a value.
    pub fn finish(mut self: Box<Self>, hook: Option<&ValueHook>, value: &AnyValue) {
        let overrides = hook.map(|hook| hook.call(value)).unwrap_or_default();
        (self.has_value, self.lacks_tags) = (true, self.lacks_tags && overrides.is_untagged_none());
        let _ = overrides.apply(&self.engine, &mut self.spec);
    }
}

impl Drop for Bypass {
    fn drop(&mut self) {
        let mut spec = std::mem::take(&mut self.spec);
        let without_value = spec.settings.after_failure();
        spec.settings.weight = without_value.weight;
        if !self.has_value {
            spec.settings = without_value;
        }
        let key = self.key.clone().unwrap_or_else(|| spec.tags.namespace_name().to_owned());
        if self.lacks_tags {
            depend_on_every_tag(&self.engine, &mut spec, self.read_stamp);
        }
        spec.provisional_until = self.engine.provisional_until(&key, &spec, self.read_stamp.at);
        let (Ok(record) | Err(record)) =
            entry_without_value(&self.engine, (&key, self.read_stamp), spec, None);
        self.engine.track_entry((&key).into(), &record);
        if is_outdated_by_own_write((&key).into(), &record)
            || (self.key.is_none() && frame::with_writes(|_| ()).is_some())
        {
            frame::keep_private();
        }
    }
}

/// The record of a call without the cache, and its hook. Empty if no loader is interested in the call.
#[derive(Default)]
pub(crate) struct Bypassed(pub(crate) Option<(Box<Bypass>, Option<ValueHook>)>);

impl Bypassed {
    pub(super) fn finish(self, value: Option<&AnyValue>) {
        if let (Some((bypass, hook)), Some(value)) = (self.0, value) {
            bypass.finish(hook.as_ref(), value);
        }
    }
}

/// A call of one key that only runs its loader.
pub(crate) struct BypassRun {
    frame: LoaderFrame,
    record: Bypassed,
}

impl BypassRun {
    pub(super) fn new(record: Bypassed) -> Self {
        Self { frame: LoaderFrame::bypassing(), record }
    }

    pub(super) fn poll(&mut self, loader: &mut dyn Loader, context: &mut Context<'_>) -> Poll<Answer> {
        ready!(self.frame.call(|| loader.poll("".into(), context)));
        std::mem::take(&mut self.record).finish(loader.value());
        Poll::Ready(if loader.value().is_some() { Ok(Loaded::UNCACHED) } else { Err(Failure::Loader) })
    }

    pub(super) fn cancel(&mut self, body: &mut dyn Cancel) {
        self.frame.cancel(body);
    }
}
