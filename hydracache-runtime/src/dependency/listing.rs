//! The dependencies of an entry, for the people who ask why it is stale.

use super::dependencies::Dependencies;
use super::names::{Kind, Name};
use super::single::Dependency;
use super::version_table::KeyVersionTable;
use crate::base::sync::Arc;

impl Dependencies {
    /// Each dependency, with the table of its cache. They are in no order, and may repeat.
    pub(crate) fn listed(&self) -> impl Iterator<Item = (&Arc<KeyVersionTable>, Kind, &str)> {
        let caches = self.caches.iter();
        caches.flat_map(|cache| cache.all().map(|one| (&cache.version_table, one.kind, one.version.text())))
    }

    /// The names of the dependencies in the entry's own cache that were invalidated.
    pub(crate) fn broken_at_home(&self) -> impl Iterator<Item = Name> {
        self.home().all().filter(|one| !one.holds()).map(Dependency::name)
    }
}
