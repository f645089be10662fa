//! Annotated functions that other nodes of a cluster call.

use std::collections::BTreeSet;

use async_trait::async_trait;

use super::loader::loaders;
use super::registry::Registry;
use super::runtime::Runtime;
use crate::cluster::{PeerFunctions, PeerValue};
use crate::error::CacheResult;
use crate::load::task_scope::InScope;
use crate::sync::Arc;

impl Runtime {
    /// Lets the clusters of all caches call the functions with `loader` in this runtime, for other nodes. The
    /// node then owns keys of these functions.
    ///
    /// [`install`](crate::RuntimeBuilder::install) calls it. Call it yourself for a runtime that is not
    /// installed. Functions whose instances were not [provided](crate::RuntimeBuilder::provide) are left out.
    pub fn serve_peers(&self) {
        for session in self.caches().filter_map(|cache| cache.engine.session()) {
            session.serve(Arc::new(self.registry()));
        }
    }
}

#[async_trait]
impl PeerFunctions for Registry {
    fn names(&self) -> BTreeSet<String> {
        let runtime = self.runtime();
        let complete = loaders().iter().filter(|loader| loader.missing(&runtime).next().is_none());
        complete.map(|loader| loader.name().to_owned()).collect()
    }

    async fn call(&self, function: &str, version: u32, arguments: &[u8]) -> CacheResult<PeerValue> {
        let (runtime, loading) = self.begin_load(function, version, arguments)?;
        InScope::new(runtime.task_scope().answering_peer(), loading).await
    }
}
