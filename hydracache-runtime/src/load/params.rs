//! What a call tells its load, and why it may return no value.

use crate::cluster::PeerCall;
use crate::engine::LoadMode;
use crate::entry::value::ValueFormat;
use crate::error::Error;
use crate::load::check::Audited;
use crate::load::error_sharing::Sharing;
use crate::load::value_hook::ValueHook;

/// How a call handles its values and errors, and how it loads.
#[derive(Debug)]
pub(crate) struct LoadParams<T, E> {
    pub(crate) format: ValueFormat<T>,
    pub(crate) value_hook: Option<ValueHook<T>>,
    pub(crate) sharing: Sharing<E>,
    pub(crate) mode: LoadMode,
    /// The same call at the owner of the key, if that is another node of the cluster.
    pub(crate) at_owner: Option<Box<PeerCall>>,
    pub(crate) audit: Option<Box<Audited<T>>>,
}

impl<T, E> LoadParams<T, E> {
    /// Moves out everything that only the leader needs.
    #[inline]
    pub(super) fn take(&mut self) -> Self {
        let Self { value_hook, at_owner, audit, .. } = self;
        Self { value_hook: value_hook.take(), at_owner: at_owner.take(), audit: audit.take(), ..*self }
    }
}

/// Why a call returns no value.
#[derive(Debug)]
pub(crate) enum Failure<E> {
    /// The loader failed, in this call or in the claim that it waited for.
    Loader(E),
    /// The cache ended the load, for example with a timeout.
    Cache(Error),
}

/// A loader, and how to copy it if that is possible.
pub(crate) type Body<L> = (L, Option<fn(&L) -> L>);
