//! The entry of one key in a bulk call.

use std::marker::PhantomData;

use crate::base::sync::Arc;
use crate::cache::HydraCache;
use crate::codegen::function::{CachedFn, Description, Entries, ValueOf, Values};
use crate::codegen::pools::{Database, Pools, with_pools};
use crate::codegen::reads::bypass::bypass_key;
use crate::codegen::reads::locate::{Located, ops_of, with};
use crate::codegen::reads::lookup::{decline, declined_has_key};
use crate::codegen::reads::reach::{Missed, Reached, missed, reach, refreshed};
use crate::codegen::reads::warnings::warn_of;
use crate::entry::Entry;
use crate::entry::options::CacheOptions;
use crate::entry::value::ValueFormat;
use crate::functions::descriptors::call_site::CallSite;
use crate::key::{CallKey, KeyBuf, KeyRef, Through};
use crate::load::batching::Address;
use crate::load::{Absence, Bypass, Miss, ReadAction, decide, look_up_in};
use crate::problem::ProblemKind;

/// Stands in [`KeyEntry::at`] for a key that needs no load, such as a hit.
const NO_LOAD: Missed = Missed::Bypass(None);

/// What a bulk call wants to know of an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Question {
    /// Its value, if that is fresh.
    Fresh,
    /// Whatever the load policy of the function allows.
    InWindows,
    /// Only what a load needs. The store is not asked.
    Skip,
    /// What the load of a `refresh` needs. The store is not asked.
    Refresh,
    /// Its address. Nothing is counted or tracked.
    Address,
}

/// A look at the entry of one key.
#[derive(Debug, Clone, Copy)]
pub struct Look {
    question: Question,
    database: Option<Database>,
}

impl Question {
    pub(super) fn look(self) -> Look {
        Look { question: self, database: None }
    }
}

impl Look {
    /// The look of a call with these pools. It takes them along to the function that owns the entries.
    #[inline]
    #[must_use]
    pub fn on_pools(self, pools: impl Pools) -> Self {
        Self { database: pools.database(), ..self }
    }

    /// The look for a call that uses the cache only if `holds` is true. Any other call must not get a hit,
    /// but may still ask for an address.
    #[must_use]
    pub fn when(self, holds: bool) -> Self {
        if holds || self.question == Question::Address {
            self
        } else {
            Self { question: Question::Skip, ..self }
        }
    }
}

/// What a look has found.
#[derive(Debug)]
pub(super) enum KeyState {
    Nothing,
    Value(Arc<Entry>),
    /// A value that must be refreshed in the background.
    Due(Arc<Entry>),
    /// The function has left the key out.
    Absence,
    Address(Address),
}

/// The entry of one key in a bulk call: its value, or what a load of it needs. `Mode` is [`Awaited`] or
/// [`Blocking`], like the function that owns the entries.
#[derive(Debug)]
pub struct BulkEntry<V, Mode> {
    mode: PhantomData<fn() -> Mode>,
    pub(super) format: ValueFormat<V>,
    pub(super) key: KeyEntry,
}

/// A [`BulkEntry`] without its types.
#[derive(Debug)]
pub(super) struct KeyEntry {
    pub(super) values: Values,
    pub(super) found: KeyState,
    /// How the key is loaded, if it has no value or one that is due.
    pub(super) at: Missed,
    /// Empty unless the key must be loaded by this call.
    pub(super) options: CacheOptions,
}

/// The entries of an async function.
#[derive(Debug)]
pub struct Awaited;

/// The entries of a blocking function.
#[derive(Debug)]
pub struct Blocking;

/// Entries that a blocking bulk function can share.
#[diagnostic::on_unimplemented(
    message = "a blocking function cannot share the entries of an async function",
    label = "this function would block the thread that runs the loads it waits for",
    note = "make this function `async`, or remove `entries` so that it has its own"
)]
pub trait CanBlock {}

impl CanBlock for Blocking {}

impl<F: CachedFn> Entries<'_, F> {
    /// As [`when`](Self::when). `None` is a condition that the bulk call cannot evaluate.
    #[must_use]
    pub fn when_known(self, holds: Option<bool>) -> Self {
        if holds.is_none() {
            let why = "it cannot evaluate the `when` or `enabled` of this function";
            warn_of(self.function.describe().values.site, ProblemKind::UnknownCondition, &why);
        }
        self.when(holds == Some(true))
    }

    /// Finds the entry of a key. A key that cannot be cached is counted as a bypass.
    pub fn in_bulk<K: Copy, Mode>(
        self,
        Look { question: look, database }: Look,
        write_key: impl Fn(K, &mut KeyBuf),
        of_key: K,
        options: impl FnOnce() -> CacheOptions,
    ) -> BulkEntry<ValueOf<F>, Mode> {
        let Description { values, format, .. } = self.function.describe();
        let mut call_key = values.site.stem.begin_key();
        let has_key = !self.declined
            || (look != Question::Address && declined_has_key(values.site, look == Question::Refresh));
        // A key that may be one number is first written without its text. If it turns out to be something
        // else, a second turn writes it again.
        let mut lacks_key = has_key;
        while lacks_key {
            write_key(of_key, &mut call_key);
            lacks_key = call_key.lacks_text();
        }
        let mut key =
            KeyEntry::find(values, self.cache, look, database, self.declined, has_key.then_some(&call_key));
        // As in a call of one key, a hit does not pay for the tags and the other options.
        if look != Question::Address && matches!(key.found, KeyState::Nothing) {
            key.options = with_pools(options(), database);
        }
        BulkEntry { mode: PhantomData, format, key }
    }
}

impl<V, Mode> BulkEntry<V, Mode> {
    /// The entry for a call that uses the cache only if `holds` is true. See [`Look::when`].
    #[must_use]
    pub fn when(self, holds: bool) -> Self {
        if holds { self } else { Self { key: self.key.bypassed(false), ..self } }
    }
}

impl KeyEntry {
    /// Takes a `look` at the entry of a key. `call_key` is `None` only for a call that is `declined`.
    fn find(
        values: Values,
        cache: Option<&HydraCache>,
        look: Question,
        database: Option<Database>,
        declined: bool,
        call_key: Option<&KeyBuf>,
    ) -> Self {
        let site = values.site;
        let call_key = call_key.map(|call_key| CallKey::new(call_key, &site.stem));
        let call_key = call_key.as_ref();
        let (found, at) = match call_key {
            Some(call_key) if !declined => look_at(&values, cache, look, database, call_key),
            // A declined key has no address, and asking for one counts no bypass.
            _ if look == Question::Address => (KeyState::Nothing, NO_LOAD),
            _ => (KeyState::Nothing, decline(site, cache, call_key, look == Question::Refresh)),
        };
        Self { values, found, at, options: CacheOptions::new() }
    }

    /// The entry for a call that does not use the cache. A `refresh` still ends the stored value.
    pub(super) fn bypassed(self, is_refresh: bool) -> Self {
        let at = match self.at {
            Missed::Load(miss) => Missed::Bypass(bypass_of(&miss, self.values.site, is_refresh)),
            bypass @ Missed::Bypass(_) => bypass,
        };
        Self { at, found: KeyState::Nothing, ..self }
    }

    pub(super) fn into_address(self) -> Option<Address> {
        if let KeyState::Address(address) = self.found { Some(address) } else { None }
    }
}

/// The look of a call that may use the cache.
fn look_at(
    values: &Values,
    cache: Option<&HydraCache>,
    look: Question,
    database: Option<Database>,
    call_key: &CallKey<'_>,
) -> (KeyState, Missed) {
    let site = values.site;
    match look {
        Question::Address => {
            (address(site, cache, call_key, database).map_or(KeyState::Nothing, KeyState::Address), NO_LOAD)
        }
        Question::Refresh => (KeyState::Nothing, refreshed(site, cache, call_key)),
        Question::Fresh | Question::InWindows | Question::Skip => {
            with(site, cache, |function| match reach(site, function, call_key) {
                Reached::Bypass(record) => (KeyState::Nothing, Missed::Bypass(record)),
                Reached::Key(function, key) if look == Question::Skip => {
                    (KeyState::Nothing, Missed::Load(missed(&function, key, call_key, None)))
                }
                Reached::Key(function, key) => {
                    ask_store(values, &function, key, call_key, look == Question::InWindows, database)
                }
            })
        }
    }
}

/// Counts a bypass in place of the load of a key, and begins its record if one is needed.
fn bypass_of(miss: &Miss, site: &'static CallSite, is_refresh: bool) -> Option<Box<Bypass>> {
    let ops = ops_of(&miss.claim, site);
    let key = Some(miss.claim.key.as_str());
    if !is_refresh {
        return bypass_key(&ops, key, miss.case_variants());
    }
    ops.engine.variants().end_case_variants(miss.case_variants());
    Some(Bypass::of_refresh(bypass_key(&ops, key, miss.case_variants()), &ops, key))
}

/// The cache and the stored key of an entry, also for a function that is switched off. A call in a
/// transaction has none, and neither has a key that is too long.
fn address(
    site: &'static CallSite,
    cache: Option<&HydraCache>,
    call_key: &CallKey<'_>,
    database: Option<Database>,
) -> Option<Address> {
    if let Through::Transaction(_) = call_key.through() {
        return None;
    }
    let engine = with(site, cache, |function| Some(Arc::clone(function?.engine)))?;
    let key = engine.key(call_key.stored().ok()?).to_owned();
    let database = database.filter(|_| site.tells_databases_apart(&engine));
    Some(Address { engine, key, database })
}

/// Looks up the entry, and decides what to do with it. A hit gets no claim, unless it is due for a refresh.
fn ask_store(
    values: &Values,
    function: &Located<'_>,
    key: KeyRef<'_>,
    call_key: &CallKey<'_>,
    in_windows: bool,
    database: Option<Database>,
) -> (KeyState, Missed) {
    let ops = function.ops();
    let policy = if in_windows { Some(function.state.load_policy(values.site)) } else { None };
    let lookup = look_up_in(&ops, key, policy, database);
    let missed = || missed(function, key, call_key, lookup.absent_since());
    match decide(&ops, key, &lookup, values.format, policy, |_| true, || values.may_refresh()) {
        ReadAction::Value { entry, refreshes: true, .. } => {
            (KeyState::Due(entry.clone()), Missed::Load(missed()))
        }
        ReadAction::Value { .. } => (lookup.into_entry().map_or(KeyState::Nothing, KeyState::Value), NO_LOAD),
        // A key that the function has left out is cached in the form of an error. Other errors are misses.
        ReadAction::Error(shared, entry) if shared.is::<Absence>() => {
            ops.hit(key, entry);
            (KeyState::Absence, NO_LOAD)
        }
        // The audit needs the loader to check this hit, and only a miss gets that.
        ReadAction::Check(entry) => (KeyState::Nothing, Missed::Load(missed().checking(entry))),
        _ => (KeyState::Nothing, Missed::Load(missed())),
    }
}
