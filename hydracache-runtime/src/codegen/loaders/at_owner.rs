//! Lets the owner of a key in a cluster run a function with `loader`.

use super::sent_arguments::ArgumentsToSend;
use crate::codegen::function::CachedFn;
use crate::codegen::reads::load::{Load, Pending};
use crate::codegen::reads::locate::ops_of;
use crate::codegen::reads::reach::Missed;
use crate::codegen::reads::refresh::Refresh;
use crate::codegen::reads::request::Request;
use crate::engine::{Claim, TaskScope};
use crate::functions::descriptors::call_site::CallSite;
use crate::key::overrides::Overrides;
use crate::load::Miss;
use crate::problem::ProblemKind;
use crate::sharing::cluster::{Audience, PeerCall, Session};
use crate::sharing::session;

impl<F: CachedFn, R> Load<F, R> {
    /// Lets the owner of the key run the function, if that is another node of the cluster. `write` adds the
    /// arguments that are part of the key.
    #[inline]
    #[must_use]
    pub fn at_owner(mut self, write: impl FnOnce(&mut ArgumentsToSend)) -> Self {
        let Pending { values, miss, request } = &mut self.pending;
        // A refresh wants a new value, and the owner might answer from its cache.
        if let Missed::Load(missed) = miss
            && *request != Some(Request::Refresh)
        {
            Request::report_key(*request, missed.claim.key.as_key());
            missed.find_owner(values.site, write);
        }
        self
    }
}

impl<F: CachedFn> Refresh<F> {
    /// See [`Load::at_owner`](crate::codegen::Load::at_owner).
    #[must_use]
    pub fn at_owner(mut self, write: impl FnOnce(&mut ArgumentsToSend)) -> Self {
        self.due.miss.find_owner(self.due.values.site, write);
        self
    }
}

impl Miss {
    /// Prepares the same call at the owner of the key, if that is another node of a cluster. `write` adds the
    /// arguments. If they cannot be sent, the problem is reported and the call loads here.
    fn find_owner(&mut self, site: &'static CallSite, write: impl FnOnce(&mut ArgumentsToSend)) {
        let Claim { engine, key, .. } = &*self.claim;
        let Some(loads) = session(engine).and_then(Session::loads) else { return };
        let stays_here =
            site.has_name_collision() || Overrides::of_key(engine.id(), key.as_str()).memory_only;
        // A second tier shares the loads by itself. A call that came from another node is not passed on.
        if engine.has_second_tier() || engine.validity.is_off() || TaskScope::answers_peer() || stays_here {
            return;
        }
        let audience = Audience::of(key.as_str(), engine.config().sharing.keeps_across_builds);
        let Some(version) = audience.version_for_owner(site.version()) else { return };
        let Some(owner) = loads.owner(key.as_str(), site.name()) else { return };
        let mut arguments = ArgumentsToSend::new(site);
        write(&mut arguments);
        match arguments.finish() {
            Ok(arguments) => {
                let call = PeerCall::new(owner, key.as_str(), site.name(), version, arguments);
                self.extras().at_owner = Some(Box::new(call));
            }
            Err(error) => ops_of(&self.claim, site).report_problem(ProblemKind::ArgumentsNotSent, &error),
        }
    }
}
