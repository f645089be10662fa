//! Annotated functions that other nodes of a cluster call.

use std::collections::BTreeSet;

use async_trait::async_trait;

use crate::base::error::{CacheResult, Error, ErrorKind};
use crate::base::sync::Arc;
use crate::engine::InScope;
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::loaders::loader::loaders;
use crate::functions::registry::Registry;
use crate::functions::runtime::{Runtime, with_function};
use crate::problem::ProblemKind;
use crate::sharing::cluster::{Audience, PeerFunctions, PeerValue};
use crate::sharing::session;

/// # Load for other nodes
impl Runtime {
    /// Lets the clusters of all caches call the functions with `loader` in this runtime, for other nodes. The
    /// node then owns keys of these functions.
    ///
    /// [`install`](crate::RuntimeBuilder::install) calls it. Call it yourself for a runtime that is not
    /// installed. Functions whose instances were not [provided](crate::RuntimeBuilder::provide) are left out.
    pub fn serve_peers(&self) {
        for session in self.caches().filter_map(|cache| session(&cache.engine)) {
            session.serve(Arc::new(self.registry()));
        }
    }
}

#[async_trait]
impl PeerFunctions for Registry {
    /// The loaders that have all their instances. This node could not run the others.
    fn names(&self) -> BTreeSet<String> {
        let runtime = self.runtime();
        let complete = loaders().iter().filter(|loader| loader.missing(&runtime).next().is_none());
        complete.map(|loader| loader.name().to_owned()).collect()
    }

    async fn call(&self, function: &str, version: u32, arguments: &[u8]) -> CacheResult<PeerValue> {
        let version = stated_version(function, version);
        let (runtime, loading) = match self.begin_load(function, version, arguments) {
            Ok(begun) => begun,
            Err(error) => {
                if error.kind() == ErrorKind::Decode {
                    report_unreadable_arguments(self, function, &error);
                }
                return Err(error);
            }
        };
        InScope::new(runtime.task_scope().answering_peer(), loading).await
    }
}

/// The version of the loader that a node of this very build means by `asked`. Any other number is returned as
/// it is, and so finds only a loader that has this version.
fn stated_version(function: &str, asked: u32) -> u32 {
    let is_meant = |site: &&'static CallSite| {
        Audience::of(site.escaped_namespace(), false).version_for_owner(site.version()) == Some(asked)
    };
    let named = loaders().iter().filter(|loader| loader.name() == function);
    named.map(|loader| loader.function()).find(is_meant).map_or(asked, CallSite::version)
}

/// Reports that this node cannot deserialize the arguments that another node has sent for a function.
fn report_unreadable_arguments(registry: &Registry, function: &str, why: &Error) {
    let Some(loader) = registry.loader(function) else { return };
    // `report_problem` looks at the current runtime, which need not be the one that serves the peers.
    let scope = registry.runtime().task_scope();
    scope.enter(|| report_problem(loader.function(), ProblemKind::ArgumentsNotSent, why));
}

/// Reports why a function cannot answer another node. Does nothing if the current runtime has no cache for
/// the function.
pub(crate) fn report_problem(site: &'static CallSite, kind: ProblemKind, why: &Error) {
    with_function(site, |state| {
        if let Some(state) = state
            && let Some(cache) = &state.cache
        {
            cache.engine.reporter().report_problem(
                Some(state.counters()),
                site.escaped_namespace(),
                kind,
                why,
            );
        }
    });
}
