//! When the [`View`] of a value may be trusted. If not, the coverage asks for `PartialEq`.

use super::answer::Answer;
use crate::audit::{Comparison, Show, View, process};
use crate::entry::content::AnyValue;

impl Answer {
    pub(super) fn record_not_comparable(&self) {
        if let Some(function) = self.function {
            process::record_not_comparable(function.name());
        }
    }

    /// The view of the cached value. `None` if the value shows no data, or if values of its function change
    /// while they are cached: a difference would then say nothing about the source.
    pub(super) fn cached_view(&self, show: Show) -> Option<View> {
        let view = show(self.entry.value())?;
        let loaded = self.auditor().facts_of(&self.entry).and_then(|load| load.views.loaded);
        let has_changed = loaded.is_some_and(|loaded| loaded != view.digest());
        let changes_by_itself = self.auditor().has_changing_values(self.name(), has_changed);
        if changes_by_itself { None } else { Some(view) }
    }

    /// Compares the cached value with that of the source. `None` if that says nothing.
    pub(super) fn compare_views(&self, show: Show, now: &AnyValue) -> Option<Comparison> {
        // The cached value is viewed last. Both may share a counter, which is then seen to have changed.
        let now = show(now)?;
        let cached = self.cached_view(show)?;
        if cached.is_partial {
            self.record_not_comparable();
        }
        if self.auditor().is_test() {
            let digest = now.digest();
            self.auditor().record_load(self.entry.reading, |load| load.views.add_run(digest));
        }
        match Comparison::of_views(cached, now) {
            // Such a value need not be data, so a difference only in times or orders is no evidence.
            Comparison::Differs(parts) if parts.iter().all(|part| part.looks_like.is_some()) => None,
            comparison => Some(comparison),
        }
    }
}
