//! [`Write`]: one write with all its targets.

use std::any::Any;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use smallvec::SmallVec;

use super::index::Index;
use super::target::Target;
use crate::base::error::Error;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::ids::next_id;
use crate::base::sync::{Arc, PlainMutex};
use crate::dependency::{Dependencies, Kind};
use crate::key::tag::EntryTags;
use crate::key::without_version;

/// Up to this many targets, comparing with each is faster than an [`Index`].
const FEW_TARGETS: usize = 32;

/// One write, with all that it is going to invalidate.
#[derive(Debug)]
pub(crate) struct Write {
    targets: SmallVec<Target, 2>,
    /// Built when a large write is first asked.
    index: OnceLock<Index>,
    /// Cleared when the write ends. A task that it has spawned may outlive it, and still has it in its frame.
    is_running: AtomicBool,
    /// An id from before its body. 0 if that is not known.
    began: AtomicU64,
    /// It has `within`, so its targets are invalidated only some time after it has ended.
    lags: AtomicBool,
    /// Why an invalidation of this write, or of a write inside it, was not confirmed.
    pub(crate) not_confirmed: OnceLock<Error>,
    /// Where the inner attributes of the same function leave their parts. `dyn Any`, because these belong to
    /// a higher layer.
    pub(crate) stack: PlainMutex<Option<Arc<dyn Any + Send + Sync>>>,
}

impl Write {
    pub(crate) fn begin(targets: impl Iterator<Item = Target>) -> Arc<Self> {
        let mut all = SmallVec::new();
        // The iterators are nested, so this is much faster than `collect`.
        targets.for_each(|target| all.push(target));
        Arc::new(Self {
            targets: all,
            index: OnceLock::new(),
            is_running: AtomicBool::new(true),
            began: AtomicU64::new(0),
            lags: AtomicBool::new(false),
            not_confirmed: OnceLock::new(),
            stack: PlainMutex::default(),
        })
    }

    /// Whether `is_wanted` holds for a target. Targets that cannot invalidate the name may be skipped.
    pub(super) fn any(&self, kind: Kind, text: &str, is_wanted: &dyn Fn(&Target) -> bool) -> bool {
        if self.targets.len() <= FEW_TARGETS {
            return self.targets.iter().any(is_wanted);
        }
        let index = self.index.get_or_init(|| Index::new(&self.targets));
        index.any(&self.targets, kind, text, is_wanted)
    }

    /// Whether it invalidates a value with this key, these tags or these dependencies.
    pub(in crate::engine) fn reaches(
        &self,
        key: &str,
        tags: &EntryTags,
        dependencies: Option<&Dependencies>,
    ) -> bool {
        self.reaches_name(Kind::Key, &without_version(key))
            || tags.names().any(|tag| self.reaches_name(Kind::Tag, tag))
            || dependencies.is_some_and(|all| all.any(|kind, text| self.reaches_name(kind, text)))
    }

    pub(in crate::engine) fn reaches_name(&self, kind: Kind, text: &str) -> bool {
        self.any(kind, text, &|target| target.reaches(kind, text))
    }

    /// `None` if the write has so many targets that it needs its own index.
    pub(in crate::engine) fn few_targets(&self) -> Option<&[Target]> {
        if self.targets.len() <= FEW_TARGETS { Some(&self.targets) } else { None }
    }

    /// See [`Hiding::mark_beginning`](crate::engine::Hiding::mark_beginning).
    pub(in crate::engine) fn mark_beginning(&self) {
        if !planted(PlantedBug::LaterWriteHidesFromWaiter) {
            self.began.store(next_id(), Ordering::Relaxed);
        }
    }

    /// Whether the write may have committed before the `call` with this id.
    pub(in crate::engine) fn began_before(&self, call: u64) -> bool {
        self.began.load(Ordering::Relaxed) < call
    }

    pub(crate) fn mark_lagging(&self) {
        self.lags.store(true, Ordering::Relaxed);
    }

    pub(super) fn lags(&self) -> bool {
        self.lags.load(Ordering::Relaxed)
    }

    pub(super) fn is_running(&self) -> bool {
        self.is_running.load(Ordering::Acquire)
    }

    pub(crate) fn finish(&self) {
        self.is_running.store(false, Ordering::Release);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicUsize;

    use proptest::prelude::*;

    use super::*;
    use crate::key::stored;

    const NAME: &str = "[a-h]{1,2}(:[a-c]){0,2}";

    proptest! {
        #[test]
        fn the_index_finds_what_a_search_finds(all in prop::collection::vec((any::<bool>(), NAME), 33..50), text in NAME) {
            let write = Write::begin(all.into_iter().map(|(is_tag, name)| if is_tag { Target::Tag(name.into()) } else { Target::Keys(name.into()) }));
            for kind in [Kind::Key, Kind::Tag, Kind::KeyPrefix, Kind::TagPrefix, Kind::AnyTag, Kind::Anything, Kind::Namespace] {
                let reaches = |target: &Target| target.reaches(kind, &text);
                prop_assert_eq!(write.any(kind, &text, &reaches), write.targets.iter().any(reaches));
            }
        }
    }

    #[test]
    fn a_call_in_a_large_write_compares_few_targets() {
        let write = Write::begin((0..50_000).flat_map(|id| {
            [Target::Tag(format!("row:{id}").into()), Target::Keys(format!("get:{id}").into())]
        }));
        let compared = AtomicUsize::new(0);
        for (kind, text) in
            [(Kind::Key, "get:7"), (Kind::Tag, "row:7"), (Kind::Tag, "other"), (Kind::TagPrefix, "other")]
        {
            write.any(kind, text, &|_| compared.fetch_add(1, Ordering::Relaxed) == usize::MAX);
        }
        assert_eq!(compared.into_inner(), 4);
    }

    #[test]
    fn a_long_key_is_compared_only_with_targets_that_have_its_head() {
        let long =
            |id: u32, end: &str| stored::of(&format!("get:{id}:{}{end}", "x".repeat(1_500))).into_owned();
        let write = Write::begin((0..100).map(|id| Target::Keys(long(id, "").into())));
        for (key, expected) in [(long(7, ":page"), (true, 1)), (long(100, ""), (false, 0))] {
            let compared = AtomicUsize::new(0);
            let reaches = |target: &Target| {
                compared.fetch_add(1, Ordering::Relaxed);
                target.reaches(Kind::Key, &key)
            };
            assert_eq!((write.any(Kind::Key, &key, &reaches), compared.load(Ordering::Relaxed)), expected);
        }
    }
}
