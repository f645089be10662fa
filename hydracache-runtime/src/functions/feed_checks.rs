//! Reports the functions that a change feed misses, and withdraws that when the triggers are completed.

use super::call_site::CallSite;
use super::feed_gaps::{Feed, Gap};
use super::function_state::FunctionState;
use super::runtime::{INSTALLED, Runtime, scoped};
use crate::base::sync::Arc;
use crate::cache::HydraCache;
use crate::event::Count;
use crate::problem::report;
use crate::sharing::add_triggers;

/// A tag that the triggers of a table invalidate.
#[derive(Debug, PartialEq, Eq)]
pub struct ReportedTag {
    /// The name without its schema.
    pub table: String,
    /// Such as `book:{book_id}`. The rows of an entity are `user:{id}`.
    pub template: String,
}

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
    gaps: Vec<Gap>,
    source: Source,
}

/// What the values of a function are made of.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Source {
    /// The cache had none of its entries when its [`activity`] was this.
    Unknown { activity: u64 },
    /// The function reads no cache, so only its own tags reach it.
    Database,
    /// The triggers may reach it through the cached values that it reads.
    OtherValues,
}

impl FeedCheck {
    /// For the runtime of the current scope, or else the installed one, which may come later.
    pub fn of_current_runtime() -> Self {
        Self { runtime: scoped(), reported: Vec::new(), suspects: Vec::new() }
    }

    /// Brings the problems of `caches` up to date with the triggers that the database has now.
    pub fn run(&mut self, reported: Vec<ReportedTag>, caches: &[HydraCache]) {
        if !reported.is_empty() {
            caches.iter().for_each(|cache| add_triggers(&cache.engine));
        }
        let installed = INSTALLED.get().map(|installed| &installed.runtime);
        let Some(runtime) = self.runtime.as_ref().or(installed).cloned() else { return };
        if reported != self.reported {
            self.replace_suspects(suspects(&runtime, &reported, caches));
            self.reported = reported;
        }
        for suspect in &mut self.suspects {
            let own = runtime.functions().find(|(site, _)| std::ptr::eq(*site, suspect.site));
            if let Some((_, state)) = own {
                suspect.examine(state);
            }
        }
    }

    fn replace_suspects(&mut self, new: Vec<Suspect>) {
        for old in std::mem::replace(&mut self.suspects, new) {
            let is_same = |new: &&mut Suspect| std::ptr::eq(new.site, old.site) && new.gaps == old.gaps;
            match self.suspects.iter_mut().find(is_same) {
                Some(new) => new.source = old.source,
                None => old.withdraw(),
            }
        }
    }
}

fn suspects(runtime: &Runtime, reported: &[ReportedTag], caches: &[HydraCache]) -> Vec<Suspect> {
    let feed = Feed::new(reported);
    let mut all = Vec::new();
    for (site, state) in runtime.functions() {
        let Some(cache) = &state.cache else { continue };
        let is_followed = caches.iter().any(|followed| Arc::ptr_eq(&followed.engine, &cache.engine));
        let gaps = if is_followed { feed.gaps_of(site) } else { Vec::new() };
        if !gaps.is_empty() {
            all.push(Suspect { site, cache: cache.clone(), gaps, source: Source::Unknown { activity: 0 } });
        }
    }
    all
}

/// A number that grows whenever the function may have a new entry.
fn activity(state: &FunctionState) -> u64 {
    let counts = [Count::Hit, Count::Miss, Count::LoadSuccess];
    state.known_counters().map_or(0, |counters| counts.into_iter().map(|count| counters.sum(count)).sum())
}

impl Suspect {
    /// Reports the gaps once an entry has shown that they matter.
    fn examine(&mut self, state: &FunctionState) {
        let Source::Unknown { activity: before } = self.source else { return };
        let activity = activity(state);
        // The search visits the whole cache, so it waits for something new to find.
        if activity == before {
            return;
        }
        self.source = self.source_of_entries().unwrap_or(Source::Unknown { activity });
        if self.source == Source::Database {
            for Gap { kind, message } in &self.gaps {
                report!(self.cache.engine.problems(), *kind, self.site.name(), message = message);
            }
        }
    }

    fn source_of_entries(&self) -> Option<Source> {
        let mut source = None;
        self.cache.engine.visit(|key, entry, _| {
            // One value that is made of others is enough: the rest may be shortcuts, such as an empty result.
            if source != Some(Source::OtherValues) && key.as_str().starts_with(self.site.prefix()) {
                let has_read = entry.dependencies().is_some_and(|all| !all.is_empty());
                source = Some(if has_read { Source::OtherValues } else { Source::Database });
            }
        });
        source
    }

    fn withdraw(&self) {
        for gap in &self.gaps {
            self.cache.engine.problems().remove(gap.kind, self.site.name());
        }
    }
}
