//! [`Runtime::problems`]: the warnings of the log, for a program that has none.

use std::collections::HashSet;

use super::Runtime;
use crate::event::Profile;
use crate::sharing::second_tier::tier_problems;

impl Runtime {
    /// What has kept values from being stored or found so far, as sentences for the user. Usually empty.
    ///
    /// These are the problems of the second tiers, such as a full disk, and those of single functions, such
    /// as a value that cannot be encoded. No call fails for them. So a command without a `tracing` subscriber
    /// prints them before it ends. The wording may change between releases.
    ///
    /// ```
    /// for problem in hydracache_runtime::Runtime::current().problems() {
    ///     eprintln!("warning: {problem}");
    /// }
    /// ```
    pub fn problems(&self) -> Vec<String> {
        let mut all = Vec::new();
        for cache in self.caches().chain(&self.other_caches()) {
            all.extend(tier_problems(&cache.engine));
            all.extend(obstacles(cache.name(), cache.engine.profile(None)));
        }
        for (site, state) in self.functions() {
            if let Some(profile) = state.known_counters().and_then(|counters| counters.profile()) {
                all.extend(obstacles(site.name(), profile));
            }
        }
        let mut seen = HashSet::new();
        all.retain(|problem| seen.insert(problem.clone()));
        all
    }
}

fn obstacles(name: &str, profile: &Profile) -> impl Iterator<Item = String> {
    profile.obstacles.all().into_iter().map(move |met| {
        let (_, effect, fix) = met.obstacle.facts();
        format!("`{name}`: {effect}: {}. {fix}", met.why)
    })
}
