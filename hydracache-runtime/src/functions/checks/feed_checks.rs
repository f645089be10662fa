//! Reports the functions that a change feed misses, and withdraws that when the triggers are completed.

use crate::base::sync::Arc;
use crate::cache::HydraCache;
use crate::functions::checks::feed_gaps::{Feed, Gap, ReportedTag};
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::runtime::{INSTALLED, Runtime, scoped};
use crate::problem::report;
use crate::sharing::add_triggers;

/// What one follower knows of the annotated functions on its caches.
#[derive(Debug)]
pub struct FeedCheck {
    runtime: Option<Runtime>,
    reported: Vec<ReportedTag>,
    suspects: Vec<Suspect>,
}

/// A function that no trigger reaches by its own tags.
#[derive(Debug)]
struct Suspect {
    site: &'static CallSite,
    cache: HydraCache,
    /// Among the functions of the runtime.
    position: usize,
    gaps: Vec<Gap>,
}

impl FeedCheck {
    /// For the runtime of the current scope, or else the installed one, which may come later.
    pub fn of_current_runtime() -> Self {
        Self { runtime: scoped(), reported: Vec::new(), suspects: Vec::new() }
    }

    /// Brings the problems of `caches` up to date with the triggers that the database has now.
    pub fn run(&mut self, reported: Vec<ReportedTag>, caches: &[HydraCache]) {
        if !reported.is_empty() {
            for cache in caches {
                add_triggers(&cache.engine);
            }
        }
        let installed = INSTALLED.get().map(|installed| &installed.runtime);
        let Some(runtime) = self.runtime.as_ref().or(installed).cloned() else { return };
        if reported != self.reported {
            let now = suspects(&runtime, &reported, caches);
            self.suspects
                .iter()
                .filter(|old| !now.iter().any(|new| new.is_same(old)))
                .for_each(Suspect::withdraw);
            self.suspects = now;
            self.reported = reported;
        }
        self.suspects.iter().for_each(|suspect| suspect.examine(&runtime));
    }
}

fn suspects(runtime: &Runtime, reported: &[ReportedTag], caches: &[HydraCache]) -> Vec<Suspect> {
    let feed = Feed::new(reported);
    let mut all = Vec::new();
    for (position, (site, state)) in runtime.functions().enumerate() {
        let Some(cache) = &state.cache else { continue };
        let is_followed = caches.iter().any(|followed| Arc::ptr_eq(&followed.engine, &cache.engine));
        let gaps = if is_followed { feed.gaps_of(site) } else { Vec::new() };
        if !gaps.is_empty() {
            all.push(Suspect { site, cache: cache.clone(), position, gaps });
        }
    }
    all
}

impl Suspect {
    fn is_same(&self, other: &Self) -> bool {
        std::ptr::eq(self.site, other.site) && self.gaps == other.gaps
    }

    /// Only a load shows whether the function reads other cached values, through which the triggers may reach
    /// it.
    fn examine(&self, runtime: &Runtime) {
        let counters = runtime.functions().nth(self.position).and_then(|(_, state)| state.known_counters());
        match counters.and_then(|counters| counters.loaded_values.any_is_made_of_others()) {
            None => {}
            Some(true) => self.withdraw(),
            Some(false) => {
                for Gap { kind, finding } in &self.gaps {
                    report!(self.cache.engine.problems(), *kind, self.site.name(), finding = finding);
                }
            }
        }
    }

    fn withdraw(&self) {
        for gap in &self.gaps {
            self.cache.engine.problems().remove(gap.kind, self.site.name());
        }
    }
}
