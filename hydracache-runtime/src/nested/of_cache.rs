//! The dependencies of an entry in one cache, and how their number is limited.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::ledger::{Kind, Ledger, Name, family};
use crate::fault_injection::{PlantedBug, planted};
use crate::sync::Arc;
use crate::tag::{Cells, TagCell};
use crate::tier::Near;

/// The most dependencies in one cache. The first hit after an invalidation checks them all.
const MAX_DEPENDENCIES: usize = 256;

#[derive(Debug)]
pub(super) struct Dependency {
    pub(super) kind: Kind,
    pub(super) cell: Arc<TagCell>,
    pub(super) stamp: u64,
}

impl Dependency {
    /// A dependency that the next change breaks.
    pub(super) fn from_now(ledger: &Ledger, kind: Kind, text: &str) -> Self {
        let cell = ledger.cell(kind, text);
        Self { kind, stamp: cell.last_invalidated(), cell }
    }

    #[inline]
    pub(super) fn holds(&self) -> bool {
        self.cell.last_invalidated() <= self.stamp
    }

    pub(super) fn name(&self) -> Name {
        Name { kind: self.kind, text: self.cell.text().to_owned() }
    }

    fn family(&self) -> Option<(Kind, &str)> {
        match self.kind {
            Kind::Key | Kind::RewrittenKey => Some((Kind::KeyFamily, family(self.cell.text()))),
            Kind::Tag => Some((Kind::TagFamily, family(self.cell.text()))),
            _ => None,
        }
    }

    /// Whether each change that breaks `self` breaks `wider` too.
    fn is_part_of(&self, wider: &Self) -> bool {
        self.kind != wider.kind
            && (wider.kind == Kind::Anything || self.family() == Some((wider.kind, wider.cell.text())))
    }
}

#[derive(Debug)]
pub(crate) struct OfCache {
    pub(super) ledger: Arc<Ledger>,
    pub(super) cells: Vec<Dependency>,
    /// The leases of the values that were read, if the cache has a second tier.
    pub(super) copies: Vec<Arc<Near>>,
}

impl OfCache {
    pub(super) fn new(ledger: &Arc<Ledger>) -> Self {
        Self { ledger: Arc::clone(ledger), cells: Vec::with_capacity(8), copies: Vec::new() }
    }

    #[inline]
    pub(crate) fn add(&mut self, kind: Kind, cell: &Arc<TagCell>, stamp: u64) {
        // The calls of a loop share most cells with the first one. Other duplicates are removed later.
        let first = self.cells.len().min(5);
        match self.cells[..first].iter_mut().find(|known| Arc::ptr_eq(&known.cell, cell)) {
            Some(known) => known.stamp = known.stamp.min(stamp),
            None => self.push(Dependency { kind, cell: Arc::clone(cell), stamp }),
        }
    }

    #[inline]
    fn push(&mut self, dependency: Dependency) {
        self.cells.push(dependency);
        if self.cells.len() > 4 * MAX_DEPENDENCIES {
            self.compact();
        }
    }

    /// Adds the flush of the cache, which ends every entry.
    #[inline]
    pub(crate) fn add_flush(&mut self, stamp: u64) {
        if self.cells.first().is_none_or(|first| first.kind != Kind::Flush || first.stamp > stamp) {
            self.add(Kind::Flush, &Arc::clone(&self.ledger.flush), stamp);
        }
    }

    #[inline]
    pub(crate) fn add_cells(&mut self, cells: &Cells, stamp: u64) {
        if let Some(namespace) = cells.namespace() {
            self.add(Kind::Namespace, namespace, stamp);
        }
        cells.tags().iter().for_each(|tag| self.add(Kind::Tag, tag, stamp));
    }

    pub(crate) fn add_copy(&mut self, near: &Arc<Near>) {
        if !self.copies.iter().any(|known| Arc::ptr_eq(known, near)) {
            self.copies.push(Arc::clone(near));
        }
        if self.copies.len() > MAX_DEPENDENCIES {
            self.copies = Near::merge(&self.copies);
        }
    }

    /// Removes duplicates, and replaces the largest families by one dependency each until the rest is few
    /// enough.
    #[inline(never)]
    pub(super) fn compact(&mut self) {
        let is_wide = |one: &Dependency| one.kind >= Kind::KeyFamily;
        if self.cells.len() <= MAX_DEPENDENCIES / 2 && !self.cells.iter().any(is_wide) {
            return;
        }
        self.cells.sort_unstable_by_key(|one| (one.kind, Arc::as_ptr(&one.cell), one.stamp));
        self.cells.dedup_by_key(|one| Arc::as_ptr(&one.cell));
        for wider in self.cells.split_off(self.cells.partition_point(|one| !is_wide(one))) {
            self.widen(wider);
        }
        while self.cells.len() > MAX_DEPENDENCIES {
            let (kind, text) = self.largest_family().unwrap_or((Kind::Anything, ""));
            self.widen(Dependency::from_now(&self.ledger, kind, text));
        }
    }

    /// The largest family that is worth replacing.
    fn largest_family(&self) -> Option<(Kind, &str)> {
        let mut sizes = BTreeMap::<_, usize>::new();
        self.cells
            .iter()
            .filter_map(Dependency::family)
            .for_each(|family| *sizes.entry(family).or_default() += 1);
        sizes
            .into_iter()
            .filter(|&(_, size)| size > 2)
            .min_by_key(|&(_, size)| Reverse(size))
            .map(|(family, _)| family)
    }

    /// Replaces the parts of `wider` by it. It does not know of changes before its stamp, so one broken part
    /// stays.
    fn widen(&mut self, wider: Dependency) {
        let mut has_broken = planted(PlantedBug::FamilyForgetsChanges);
        self.cells.retain(|one| {
            !one.is_part_of(&wider) || !(one.holds() || std::mem::replace(&mut has_broken, true))
        });
        self.cells.push(wider);
    }
}
