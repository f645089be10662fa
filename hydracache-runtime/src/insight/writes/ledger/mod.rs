//! [`Ledger`]: counts the invalidations of a cache, and the reloads that each write has caused.
//!
//! Tags have no list of their entries. So an entry that is found invalid is traced to the first invalidation
//! since its load (`log.rs`). The next miss of its key is then charged to the [`Account`] of that
//! invalidation (`tally.rs`). Each account has its own counts, so a burst of one write displaces no other.

mod log;
mod tally;

use std::any::Any;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::time::Duration;

use foldhash::fast::RandomState;
use smol_str::SmolStr;

use self::log::{Log, Name};
use self::tally::{Tally, minute_of, start_of_span};
use super::authors::{Origin, scope_name};
use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::clock::Tick;
use crate::engine::{Engine, Initiator, Scope};
use crate::entry::Entry;
use crate::functions::submitted;
use crate::key::KeyRef;
use crate::key::tag::{Reserved, entities, implied};
use crate::observe::{Tracer, observe};
use crate::sharing::tier_protocol::TIER;

pub(super) use self::log::Invalidation;
pub(super) use self::tally::Sample;

/// Beyond this many accounts, the new targets of an origin share one.
const ACCOUNTS: usize = 512;

/// How many invalid entries are remembered at least. There are at most twice as many.
const INVALID_ENTRIES: usize = 4_096;

/// How many tags of an invalid entry are kept for a second search.
const UNTRACED_TAGS: usize = 8;

#[derive(Debug)]
pub(crate) struct Ledger {
    started: Tick,
    /// Only annotated functions have a report, so only their entries are traced.
    namespaces: HashSet<&'static str, RandomState>,
    books: PlainMutex<Books>,
}

#[derive(Debug, Default)]
struct Books {
    log: Log,
    accounts: BTreeMap<Account, Counts>,
    /// The minute in which unused accounts were last removed.
    pruned: u64,
    /// By the hash of the key. When this map is full, it becomes `older_invalid`.
    invalid: HashMap<u64, InvalidEntry, RandomState>,
    older_invalid: HashMap<u64, InvalidEntry, RandomState>,
}

/// The similar invalidations of one origin.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Account {
    origin: Origin,
    scope: &'static str,
    /// The start of their targets, such as `user` for `user:7`.
    stem: SmolStr,
}

#[derive(Debug, Default)]
struct Counts {
    invalidations: Tally<Arc<Invalidation>, 12>,
    /// By the namespace of the function.
    reloads: BTreeMap<&'static str, Tally<Reload, 64>>,
    /// For each function, the latest invalidation that has ended one of its entries, reloaded or not.
    last_effective: BTreeMap<&'static str, Arc<Invalidation>>,
}

#[derive(Debug)]
struct InvalidEntry {
    namespace: &'static str,
    /// The number of its load.
    load: u64,
    created: Tick,
    /// The first invalidation of one of its tags.
    by_tag: Option<Reload>,
    /// Its first tags, if `by_tag` is unknown or may be the write before the load. Another thread can find an
    /// entry invalid just before the invalidation is logged.
    untraced: Vec<(Name, bool)>,
    is_charged: bool,
}

/// Why an entry had to be loaded again.
#[derive(Debug, Clone)]
pub(super) struct Reload {
    pub(super) cause: Arc<Invalidation>,
    /// The age of the entry when it was invalidated, in nanoseconds.
    pub(super) age: u64,
    /// The entry lacked the invalidated tag, but depended on any row of its entity.
    pub(super) is_by_other_row: bool,
}

/// What one account has done in the last 15 minutes.
pub(super) struct Statement {
    pub(super) origin: Origin,
    pub(super) invalidations: Sample<Arc<Invalidation>>,
    /// Those of one function.
    pub(super) reloads: Sample<Reload>,
    /// The latest invalidation that has ended an entry of that function.
    pub(super) last_effective: Option<Arc<Invalidation>>,
}

impl Ledger {
    /// The ledger of a cache. The first call starts it, and the other records of the cache.
    pub(crate) fn of(engine: &Engine) -> &Self {
        let tracer: &dyn Any = &**observe(engine).tracer.get_or_init(|| {
            let namespaces = submitted::functions().iter().map(|site| site.escaped_namespace()).collect();
            Box::new(Self { started: engine.now(), namespaces, books: PlainMutex::default() })
        });
        tracer.downcast_ref().expect("there is no other `Tracer`")
    }

    /// The time that the counts cover.
    pub(super) fn covered(&self, now: Tick) -> Duration {
        now.since(self.started.max(start_of_span(now)))
    }

    /// A statement of each account for the function with this namespace.
    pub(super) fn statements(&self, namespace: &str, now: Tick) -> Vec<Statement> {
        let none = Tally::default();
        let books = self.books.lock();
        let all = books.accounts.iter().map(|(account, counts)| Statement {
            origin: account.origin,
            invalidations: counts.invalidations.sample(now),
            reloads: counts.reloads.get(namespace).unwrap_or(&none).sample(now),
            last_effective: counts
                .last_effective
                .get(namespace)
                .filter(|last| last.at >= start_of_span(now))
                .cloned(),
        });
        all.collect()
    }
}

impl Tracer for Ledger {
    fn invalidated(&self, scope: Scope, target: &str, by: Initiator<'_>, now: Tick) {
        let is_from_tier = matches!(by, Initiator::Node(TIER));
        let names = if scope == Scope::Tag {
            names_of_tag(target, is_from_tier)
        } else {
            vec![Name::new(scope, target)]
        };
        if names.is_empty() {
            return;
        }
        let account = Origin::of(by, scope).map(|origin| Account::new(origin, scope, target));
        let target = target.into();
        let mut new =
            Invalidation { number: 0, scope, target, at: now, names, account, is_local: !is_from_tier };

        let mut books = self.books.lock();
        if is_from_tier
            && let Some(echoed) = books.log.latest(new.names[0])
            && echoed.is_local
        {
            // The echo of a write is not a second write, but it can cause reloads.
            new.account.clone_from(&echoed.account);
            books.log.add(new);
            return;
        }
        let new = books.log.add(new);
        if let Some(account) = &new.account {
            books.counts_of(account, now).invalidations.add(Arc::clone(&new), now);
        }
    }

    fn found_invalid(&self, key: KeyRef<'_>, entry: &Entry) {
        let Some(&namespace) = self.namespaces.get(entry.tags.namespace_name()) else { return };
        let tags: Vec<_> =
            entry.tags.names().map(|tag| (Name::new(Scope::Tag, tag), is_of_any_row(tag))).collect();
        let created = entry.created;

        let mut books = self.books.lock();
        if books.invalid_entry(key).is_some_and(|known| known.load == entry.reading) {
            return;
        }
        let causes =
            tags.iter().filter_map(|(name, is_any)| Reload::find(&books.log, *name, created, *is_any));
        let by_tag = causes.min_by_key(Reload::rank);
        let is_traced = by_tag.as_ref().is_some_and(|reload| reload.age > 0);
        let untraced =
            if is_traced { Vec::new() } else { tags.iter().take(UNTRACED_TAGS).copied().collect() };
        if is_traced
            && let Some(Reload { cause, .. }) = &by_tag
            && let Some(account) = &cause.account
        {
            books.counts_of(account, cause.at).last_effective.insert(namespace, Arc::clone(cause));
        }
        if books.invalid.len() == INVALID_ENTRIES {
            books.older_invalid = std::mem::take(&mut books.invalid);
        }
        let found =
            InvalidEntry { namespace, load: entry.reading, created, by_tag, untraced, is_charged: false };
        books.invalid.insert(key.hash(), found);
    }

    fn missed(&self, key: KeyRef<'_>, now: Tick) {
        // A key or a prefix is logged after its entries were removed, so `found_invalid` cannot look for it.
        let names = Name::all_of_key(key.as_str());

        let mut books = self.books.lock();
        let Some(entry) = books.invalid_entry(key) else { return };
        if std::mem::replace(&mut entry.is_charged, true) {
            return;
        }
        let by_tag = entry.by_tag.take();
        let untraced = std::mem::take(&mut entry.untraced);
        let InvalidEntry { namespace, created, .. } = *entry;
        let names = names.into_iter().map(|name| (name, false)).chain(untraced);
        let causes = names.filter_map(|(name, is_any)| Reload::find(&books.log, name, created, is_any));
        if let Some(reload) = causes.chain(by_tag).min_by_key(Reload::rank)
            && let Some(account) = &reload.cause.account
        {
            books.counts_of(account, now).reloads.entry(namespace).or_default().add(reload, now);
        }
    }
}

impl Books {
    fn invalid_entry(&mut self, key: KeyRef<'_>) -> Option<&mut InvalidEntry> {
        self.invalid.get_mut(&key.hash()).or_else(|| self.older_invalid.get_mut(&key.hash()))
    }

    fn counts_of(&mut self, account: &Account, now: Tick) -> &mut Counts {
        if self.pruned < minute_of(now) {
            self.pruned = minute_of(now);
            self.accounts.retain(|_, counts| {
                counts.reloads.retain(|_, reloads| reloads.count(now) > 0);
                counts.invalidations.count(now) > 0 || !counts.reloads.is_empty()
            });
        }
        let has_room = self.accounts.len() < ACCOUNTS || self.accounts.contains_key(account);
        let stem = if has_room { account.stem.clone() } else { SmolStr::default() };
        self.accounts.entry(Account { stem, ..*account }).or_default()
    }
}

impl Account {
    fn new(origin: Origin, scope: Scope, target: &str) -> Self {
        let is_end =
            |character: char| character == ':' || (scope == Scope::Tag && character.is_ascii_digit());
        let stem =
            if is_of_any_row(target) { target } else { target.split(is_end).next().unwrap_or_default() };
        Self { origin, scope: scope_name(scope), stem: stem.into() }
    }
}

impl Reload {
    fn find(log: &Log, name: Name, created: Tick, is_by_other_row: bool) -> Option<Self> {
        let cause = Arc::clone(log.first_since(name, created)?);
        Some(Self { age: cause.at.nanos_since(created), cause, is_by_other_row })
    }

    /// The lowest rank is the likeliest cause. With a coarse clock, the write before a load can have the
    /// same time as that load, so it comes last.
    fn rank(&self) -> (bool, u64, bool) {
        (self.age == 0, self.cause.number, self.is_by_other_row)
    }
}

/// The tags of entries that the invalidation of `tag` covers. None if it only accompanies another one.
fn names_of_tag(tag: &str, is_from_tier: bool) -> Vec<Name> {
    let name = |tag: &str| Name::new(Scope::Tag, tag);
    let is_internal = Reserved::is_internal(tag);
    if is_from_tier {
        // A tier reports only the tags that this process has read. So a reserved one may be the only sign of
        // a write.
        let is_of_collection = Reserved::Query.strip(tag).and_then(entities::collection).is_some();
        let is_traced = !is_internal || is_of_collection || Reserved::AnyRow.matches(tag);
        return if is_traced { vec![name(tag)] } else { Vec::new() };
    }
    if is_internal {
        return Vec::new();
    }
    let mut names: Vec<_> = implied::with_forms(tag).map(|form| name(&form)).collect();
    // A single row has only this form of its collection.
    if entities::collection(tag).is_some() {
        names.push(name(Reserved::Query.tag(tag).as_str()));
    }
    names
}

/// Whether a write to any row of an entity invalidates this tag.
fn is_of_any_row(tag: &str) -> bool {
    Reserved::AnyRow.matches(tag) || Reserved::Absence.matches(tag)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{CacheOptions, HydraCache};

    /// The sweeper finds the entry invalid before the second write is logged.
    #[test]
    fn a_reload_is_not_charged_to_the_write_before_the_load() {
        let cache = HydraCache::local().build();
        cache.put("stock", 1, CacheOptions::new().tag("ware")).fire();
        let key = cache.engine.key("stock");
        let entry = cache.engine.peek_valid(key).unwrap();
        let (loaded, later) = (entry.created, entry.created.plus(50));
        let namespaces = std::iter::once("").collect();
        let ledger = Ledger { started: loaded, namespaces, books: PlainMutex::default() };
        ledger.invalidated(Scope::Tag, "ware", Initiator::Node("peer"), loaded);
        ledger.found_invalid(key, &entry);
        ledger.invalidated(Scope::Tag, "ware", Initiator::Node("peer"), later);
        ledger.missed(key, later);
        assert_eq!(ledger.statements("", later)[0].reloads.examples[0].age, 50);
    }
}
