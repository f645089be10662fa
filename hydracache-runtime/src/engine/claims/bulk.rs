//! The claims of a bulk load. The youngest one stands for the loader, and the others follow it.

use super::Claim;
use crate::base::sync::Arc;
use crate::key::StoreKey;

impl Claim {
    /// Makes this claim stand for a loader that also serves `others`.
    pub(crate) fn lead_batch(self: &Arc<Self>, others: &[Arc<Self>]) {
        self.loader.mark_as_bulk();
        if !others.is_empty() {
            let _ = self.rare_or_new().batch.set(others.iter().map(|claim| claim.key.clone()).collect());
            self.loader.set_share(1 + others.len());
            self.stand_for(others);
        }
    }

    /// The claim that stands for the bulk loader of this one, unless that is this one itself.
    pub(in crate::engine) fn stand_in(&self) -> Option<Arc<Self>> {
        self.stand_in.get()?.upgrade()
    }

    pub(in crate::engine) fn set_stand_in(&self, stand_in: &Arc<Self>) {
        self.stand_in.get_or_init(|| Arc::downgrade(stand_in));
    }

    /// The ids of the other claims of its bulk load that somebody had joined before that load began.
    pub(in crate::engine) fn joined_early(&self) -> &[u64] {
        self.rare().and_then(|rare| rare.joined_early.get()).map_or(&[], Vec::as_slice)
    }

    pub(in crate::engine) fn set_joined_early(&self, ids: Vec<u64>) {
        let _ = self.rare_or_new().joined_early.set(ids);
    }

    fn batch(&self) -> Option<&Vec<StoreKey>> {
        self.rare()?.batch.get()
    }

    /// The keys of all claims that its loader serves.
    pub(in crate::engine) fn served(&self) -> impl Iterator<Item = &StoreKey> {
        std::iter::once(&self.key).chain(self.batch().into_iter().flatten())
    }

    /// Makes the loader of this claim choose a source that is recent enough for the key of `other` too. Call
    /// it before the loader reads the source for both.
    pub(crate) fn load_for(&self, other: &Self) {
        if let Some(own) = self.choice()
            && let Some(other) = other.choice()
        {
            own.include(other);
        }
    }

    /// Takes over what the loader of the claim `loader` has read, which source it has chosen, and how many
    /// keys share its time. Call it after that loader has returned the outcome of this claim too.
    pub(crate) fn follow_loader(&self, loader: &Self) {
        self.loader.follow_reads(&loader.loader);
        self.reporter().follow_written_tags(loader);
        if let Some(own) = self.choice()
            && let Some(of_loader) = loader.choice()
        {
            own.follow(of_loader);
        }
        self.loader.set_share(loader.loader.share() as usize);
    }
}
