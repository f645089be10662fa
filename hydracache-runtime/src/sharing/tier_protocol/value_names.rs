//! [`ValueNames`]: the names under which the values of a cache are in the tier.
//!
//! A name keeps types, builds (`search/builds.rs`) and siblings (`siblings.rs`) apart.

use std::sync::OnceLock;
use std::time::Duration;

use super::client::TierClient;
use super::siblings::Role;
use super::types::{Group, hour_in};
use crate::base::sync::Arc;
use crate::engine::Engine;
use crate::key::overrides::Overrides;
use crate::key::zones::has_local_mark;
use crate::key::{is_private, version_of};
use crate::problem::{ProblemKind, Problems, finding, report};
use crate::sharing::identity::Audience;
use crate::sharing::tier_storage::Types;

pub(in crate::sharing) struct ValueNames {
    client: Arc<TierClient>,
    /// The id of the engine of the cache.
    cache: u64,
    /// The id of the codec of the cache.
    codec: u8,
    role: OnceLock<Role>,
}

impl ValueNames {
    pub(super) fn new(client: Arc<TierClient>, engine: &Engine) -> Self {
        Self { client, cache: engine.id(), codec: crate::sharing::codec(engine).id(), role: OnceLock::new() }
    }

    /// Whether the value of a key must not leave this process, although it could be encoded.
    pub(super) fn stays_here(&self, key: &str) -> bool {
        is_private(key) || has_local_mark(key) || Overrides::of_key(self.cache, key).memory_only
    }

    /// The name under which a load stores the value of a key. `None` if the value stays in this process.
    pub(super) fn own(&self, fingerprint: u64, key: &str) -> Option<String> {
        match Audience::of(key, self.client.config.keeps_across_builds) {
            Audience::AllBuilds => self.common(fingerprint, key),
            Audience::Build(build) => self.common(fingerprint ^ build, key),
            Audience::ThisProcess => None,
        }
    }

    /// The names that this process reads for a key: the own one, and the common one if that differs.
    pub(super) fn own_and_common(&self, fingerprint: u64, key: &str) -> Vec<String> {
        let own = self.own(fingerprint, key);
        let mut all: Vec<_> = own.into_iter().chain(self.common(fingerprint, key)).collect();
        all.dedup();
        all
    }

    /// The names that a key may have for each listed type, build and query.
    pub(super) fn in_all_builds(&self, types: &Types, key: &str) -> Vec<String> {
        // Only a key with the version 0 can be of a function that states none.
        let may_have_build = version_of(key) == Some("0");
        let builds: Vec<_> = types.builds(hour_in(Duration::ZERO)).filter(|_| may_have_build).collect();
        let mut names = Vec::new();
        let group = Group::of(key);
        for fingerprint in group.types_in(types) {
            let all = builds.iter().map(|build| fingerprint ^ build).chain([fingerprint]);
            names.extend(all.filter_map(|fingerprint| self.common(fingerprint, key)));
            let marked = group.query_marks_in(types, fingerprint).map(|mark| [key, &mark].concat());
            names.extend(marked.filter_map(|key| self.common(fingerprint, &key)));
        }
        names
    }

    /// The role that [`enter_runtime`](Self::enter_runtime) has set. Before that, the cache counts as a
    /// default cache without siblings.
    pub(super) fn role(&self) -> Role {
        self.role.get().copied().unwrap_or_default()
    }

    /// Sets the role of this cache from its `name` in a runtime, which is empty for the default cache. `all`
    /// belong to that runtime's caches.
    ///
    /// A cache may be passed to several runtimes, or under several names. Only the first call counts.
    pub(in crate::sharing) fn enter_runtime<'a>(
        &self,
        name: &str,
        problems: &Problems,
        mut all: impl Iterator<Item = &'a Self>,
    ) {
        let has_siblings = all.any(|other| self.is_sibling_of(other));
        // A cache without a `name` of its own also gets a label, because its sibling may be in another
        // process.
        let needs_label = !name.is_empty() && (has_siblings || self.client.names.are_default());
        let is_first = self.role.set(Role::new(needs_label.then_some(name), has_siblings)).is_ok();
        if is_first && needs_label && has_siblings {
            let finding = finding!(
                "the cache `{name}` has the same `name` as another one on its second tier",
                fix = "add `.name({name:?})` to its builder"
            );
            report!(problems, ProblemKind::SameCacheName, name, finding = &finding);
        }
    }

    /// Whether `other` belongs to another cache, which uses the same names on what may be the same tier.
    fn is_sibling_of(&self, other: &Self) -> bool {
        if self.cache == other.cache || self.client.names != other.client.names {
            return false;
        }
        match (self.client.config.tier.place(), other.client.config.tier.place()) {
            (Some(own_place), Some(other_place)) => own_place == other_place,
            // A tier that does not say where it is may be the same one.
            _ => true,
        }
    }

    /// The name of a value that all builds share. `None` if the value stays in this process.
    pub(super) fn common(&self, fingerprint: u64, key: &str) -> Option<String> {
        if self.stays_here(key) {
            return None;
        }
        Some(self.client.names.value(fingerprint ^ self.role().label_in_name(key), self.codec, key))
    }
}
