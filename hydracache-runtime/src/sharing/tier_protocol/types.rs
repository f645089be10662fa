//! The name of a value has its type, so `contains_key` must try each type that the key may have. One record
//! of the tier lists them, for groups of keys with the same first segment.

use std::sync::OnceLock;
use std::time::{Duration, SystemTime};

use foldhash::HashMap;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::client::TierClient;
use crate::base::build;
use crate::base::error::CacheResult;
use crate::base::platform::wall_clock;
use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::clock::{Tick, nanos};
use crate::base::type_names::without_modules;
use crate::dependency::name_prefix;
use crate::entry::Entry;
use crate::key::definitions::Declared;
use crate::key::{type_arguments, without_version, zones};
use crate::sharing::tier_storage::{Token, Types};

/// How often a process tries to add a type to the list, which others may change at the same time.
const ATTEMPTS: usize = 3;

/// What the list says of a stored value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
struct Listing {
    group: u8,
    fingerprint: u64,
    family: Option<u64>,
    query: Option<u64>,
}

/// The keys whose types are listed together.
#[derive(Debug, Clone, Copy)]
pub(super) struct Group {
    number: u8,
    /// A hash of their function with its version and its type arguments.
    function: Option<u64>,
    /// The hash in the mark of a query. An invalidation names the key without it.
    query: Option<u64>,
}

impl Group {
    pub(super) fn of(key: &str) -> Self {
        let (namespace, types, _) = type_arguments::split(key);
        Self {
            number: xxh3_64(name_prefix(&without_version(key)).as_bytes()).to_le_bytes()[0],
            function: Declared::of(key).map(|_| xxh3_64(&key.as_bytes()[..namespace.len() + types.len()])),
            query: zones::query_of(key),
        }
    }

    fn listing(self, fingerprint: u64, family: Option<u64>) -> Listing {
        Listing { group: self.number, fingerprint, family, query: self.query }
    }

    /// The marks of the queries that have stored this type in this group.
    pub(super) fn query_marks_in(self, types: &Types, fingerprint: u64) -> impl Iterator<Item = String> {
        // A function may share its group with a `DbCache`.
        types
            .queries(self.number, fingerprint)
            .filter(move |_| self.function.is_none())
            .map(zones::query_mark)
    }

    /// The fingerprints that are listed for this group.
    pub(super) fn types_in(self, types: &Types) -> impl Iterator<Item = u64> {
        types.of(self.number)
    }

    /// Identifies the types of the function that differ from this one only in their modules, see
    /// `search/moved.rs`.
    ///
    /// A type without a module has no family. Neither has a manual key, because it may have values of two
    /// types with one name.
    pub(super) fn family(self, type_name: &str) -> Option<u64> {
        let function = self.function?;
        if !type_name.contains("::") {
            return None;
        }
        Some(xxh3_64_with_seed(without_modules(type_name, "::").as_bytes(), function))
    }
}

/// The list of types in the tier, and what this process has added to it.
pub(super) struct TypeList {
    client: Arc<TierClient>,
    /// Until when this process need not list a group with a type again.
    listed: PlainMutex<HashMap<Listing, Tick>>,
    /// Held while this process changes the list.
    turn: tokio::sync::Mutex<()>,
    /// The list as the first miss has read it.
    first: OnceLock<Types>,
}

impl TypeList {
    pub(super) fn new(client: Arc<TierClient>) -> Self {
        Self {
            client,
            listed: PlainMutex::default(),
            turn: tokio::sync::Mutex::default(),
            first: OnceLock::new(),
        }
    }

    /// Makes sure that the list in the tier has the type of a value. Call it before the value is stored, so
    /// that a reader who names no type can find the value.
    ///
    /// The tier is asked about each type only once in half of `max_ttl`.
    pub(super) async fn list_type(&self, group: Group, fingerprint: u64, entry: &Entry) {
        let family = entry.stored.value().and_then(|(_, info)| group.family(info.name()));
        self.keep_listed(group.listing(fingerprint, family)).await;
    }

    /// As [`list_type`](Self::list_type), for a value whose type is known only by its fingerprint.
    pub(super) async fn list(&self, key: &str, fingerprint: u64) {
        self.keep_listed(Group::of(key).listing(fingerprint, None)).await;
    }

    async fn keep_listed(&self, mut listing: Listing) {
        let now = self.client.now();
        {
            let mut listed = self.listed.lock();
            // With values in its SQL, a program would rewrite the list for each result.
            let queries = || listed.keys().filter(|one| one.query.is_some()).count();
            if listing.query.is_some() && !listed.contains_key(&listing) && queries() >= Types::MOST_QUERIES {
                listing.query = None;
            }
            let until = listed.entry(listing).or_insert(Tick::ALWAYS);
            if now < *until {
                return;
            }
            // This is set before the calls below, so that concurrent stores do not repeat them.
            *until = now.plus(nanos(self.client.config.max_ttl / 2));
        }
        // Only one replacement of the list can win, and a process starts with many new types and queries.
        let _turn = self.turn.lock().await;
        for _ in 0..ATTEMPTS {
            match self.add_to_list(listing).await {
                Ok(true) => return,
                Ok(false) => {}
                Err(_) => break,
            }
        }
        // The type could not be listed, so the next value of this type tries again.
        self.listed.lock().insert(listing, Tick::ALWAYS);
    }

    /// Returns whether the list has the type now, or `false` if another process has changed it meanwhile.
    async fn add_to_list(&self, listing: Listing) -> CacheResult<bool> {
        let Listing { group, fingerprint, family, query } = listing;
        let name = self.client.names.types();
        let present = self.client.read_record(&name).await?;
        let mut types = present.as_ref().map_or_default(|(stored, _)| Types::read(stored));
        // This process looks again after half of `max_ttl`. A value that it stores just before then lives
        // for another `max_ttl`, and the list must not expire first.
        let max_ttl = self.client.config.max_ttl;
        let outlives_values = present.as_ref().is_some_and(|(_, left)| *left > max_ttl + max_ttl / 2);
        let is_new_in_family = match family {
            Some(family) => types.add_to_family(family, fingerprint),
            None => false,
        };
        let is_new_in_group = types.add(group, fingerprint);
        let is_new_query = query.is_some_and(|query| types.add_query(group, fingerprint, query));
        let is_new_build = self.add_own_build(&mut types);
        if !is_new_in_group && !is_new_in_family && !is_new_query && !is_new_build && outlives_values {
            return Ok(true);
        }
        let replaces = Token::of_present(present.as_ref());
        self.client.replace(&name, &replaces, Some((types.write(), self.client.config.marker_ttl()))).await
    }

    /// Lists this build for as long as it may have values, so that any process can erase or expire them.
    /// Returns whether that has changed the list.
    fn add_own_build(&self, types: &mut Types) -> bool {
        if self.client.config.keeps_across_builds {
            return false;
        }
        let Some(build) = build::id() else { return false };
        let max_ttl = self.client.config.max_ttl;
        types.add_build(build, hour_in(max_ttl + max_ttl / 2), hour_in(Duration::ZERO))
    }

    /// The list of types, which is empty if the tier has none. `None` if the tier does not answer.
    async fn read_types(&self) -> Option<Types> {
        let read = self.client.read_record(&self.client.names.types()).await.ok()?;
        Some(read.map_or_default(|(stored, _)| Types::read(&stored)))
    }

    /// The list of types as this process has first read it, so that later misses need no read for it. `None`
    /// if the tier does not answer.
    pub(super) async fn first(&self) -> Option<&Types> {
        if self.first.get().is_none() {
            let _ = self.first.set(self.read_types().await?);
        }
        self.first.get()
    }

    /// The list in the tier, and what this process has stored.
    pub(super) async fn known(&self) -> Types {
        self.with_own_types(self.read_types().await.unwrap_or_default())
    }

    /// The types that this process has stored count even if the tier has lost the list.
    pub(super) fn with_own_types(&self, mut types: Types) -> Types {
        for listing in self.listed.lock().keys() {
            types.add(listing.group, listing.fingerprint);
        }
        self.add_own_build(&mut types);
        types
    }
}

/// The hour since 1970 in which `span` from now ends. A wrong clock only keeps a value from being erased
/// early.
pub(super) fn hour_in(span: Duration) -> u32 {
    let now = wall_clock().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    u32::try_from((now + span).as_secs() / 3600).unwrap_or(u32::MAX)
}
