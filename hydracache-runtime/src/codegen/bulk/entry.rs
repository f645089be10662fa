//! The entry of one key in a bulk call.

use std::marker::PhantomData;

use tokio::runtime::Handle;

use crate::codegen::function::{CachedFn, Entries, ValueOf, Values};
use crate::codegen::locate::{Missed, bypass_key, ops_of, warn_of, with};
use crate::entry::options::CacheOptions;
use crate::entry::validity::ReadStamp;
use crate::error::CacheResult;
use crate::event::Obstacle;
use crate::functions::runtime::with_function;
use crate::key::{KeyBuf, Through};
use crate::load::batching::Address;
use crate::load::{Absence, Miss, ReadAction, decide, look_up};

/// What a bulk call wants to know of an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Look {
    /// Its value, if that is fresh.
    Fresh,
    /// Whatever the load policy of the function allows.
    InWindows,
    /// What a load needs.
    Skip,
    /// Its address. Nothing is counted or tracked.
    Address,
}

impl Look {
    /// For a call that uses the cache only if `holds` is true.
    #[must_use]
    pub fn when(self, holds: bool) -> Self {
        if holds || self == Self::Address { self } else { Self::Skip }
    }
}

/// What a look has found.
#[derive(Debug)]
pub(super) enum Found<V> {
    Nothing,
    Value(V),
    /// A value that must be refreshed in the background.
    Due(V),
    /// The function has left the key out.
    Absence,
    Address(Address),
}

/// The entry of one key in a bulk call: its value, or what a load of it needs. `Mode` is [`Awaited`] or
/// [`Blocking`], like the function that owns the entries.
#[derive(Debug)]
pub struct BulkEntry<V, Mode> {
    mode: PhantomData<fn() -> Mode>,
    pub(super) values: Values<V>,
    pub(super) found: Found<V>,
    pub(super) at: Missed,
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
            warn_of(self.function.describe().values.site, Obstacle::UnknownCondition, &why);
        }
        self.when(holds == Some(true))
    }

    /// Finds the entry of a key. A key that cannot be cached is counted as a bypass.
    pub fn in_bulk<K, Mode>(
        self,
        look: Look,
        write_key: impl FnOnce(K, &mut KeyBuf),
        of_key: K,
        options: impl FnOnce() -> CacheOptions,
    ) -> BulkEntry<ValueOf<F>, Mode> {
        let values = self.function.describe().values;
        let (found, at) = if self.declined {
            (Found::Nothing, if look == Look::Address { Err(None) } else { self.decline(write_key, of_key) })
        } else if look == Look::Address {
            (self.address(write_key, of_key).map_or(Found::Nothing, Found::Address), Err(None))
        } else {
            let mut at = self.skip(write_key, of_key);
            let looked = at.as_mut().ok().filter(|_| look != Look::Skip);
            (looked.map_or(Found::Nothing, |at| at.look(&values, look == Look::InWindows)), at)
        };
        let loads = look != Look::Address && matches!(found, Found::Nothing);
        let options = if loads { options() } else { CacheOptions::new() };
        BulkEntry { mode: PhantomData, values, found, at, options }
    }

    /// Also for a function that is switched off.
    fn address<K>(&self, write_key: impl FnOnce(K, &mut KeyBuf), of_key: K) -> Option<Address> {
        let mut written = KeyBuf::new();
        write_key(of_key, &mut written);
        if let Through::Transaction(_) = written.through {
            return None;
        }
        with(self.function.describe().values.site, self.cache, |function| {
            let engine = function?.engine;
            Some(Address { key: engine.key(written.stored().ok()?).to_owned(), engine: engine.clone() })
        })
    }
}

impl Miss {
    fn look<V: Clone + Send + Sync + 'static>(&mut self, values: &Values<V>, in_windows: bool) -> Found<V> {
        let (site, key) = (values.site, self.missing.key.as_ref());
        let policy =
            in_windows.then(|| with_function(site, |state| Some(*state?.load_policy(site)))).flatten();
        let ops = ops_of(&self.missing, site);
        let lookup = look_up(&ops, key, policy.as_ref());
        let background = || !site.is_async() || Handle::try_current().is_ok();
        match decide(&ops, key, &lookup, &values.format, policy.as_ref(), |_| true, background) {
            ReadAction::Value { value, refreshes: true, .. } => return Found::Due(value.clone()),
            ReadAction::Value { value, .. } => return Found::Value(value.clone()),
            ReadAction::Error(shared, entry) if shared.is::<Absence>() => {
                ops.hit(key, entry);
                return Found::Absence;
            }
            ReadAction::Check(entry) => self.extras().checked = Some(entry.clone()),
            _ => self.missing.absent_since = lookup.absent_since(),
        }
        Found::Nothing
    }
}

impl<V: Clone + Send + Sync + 'static, Mode> BulkEntry<V, Mode> {
    /// The entry for a call that uses the cache only if `holds` is true. See [`Look::when`].
    #[must_use]
    pub fn when(self, holds: bool) -> Self {
        if holds {
            return self;
        }
        let site = self.values.site;
        let bypass = |at: Miss| {
            bypass_key(&ops_of(&at.missing, site), Some(at.missing.key.as_str()), at.case_variants())
        };
        Self { at: self.at.and_then(|at| Err(bypass(at))), found: Found::Nothing, ..self }
    }

    pub(super) fn into_address(self) -> Option<Address> {
        if let Found::Address(address) = self.found { Some(address) } else { None }
    }

    /// Stores a value that the function returned for a key that was not requested.
    pub(super) fn fill(self, value: V, read_stamp: ReadStamp) -> CacheResult<bool> {
        let site = self.values.site;
        let Ok(at) = &self.at else { return Ok(false) };
        let Some(options) = self.values.with_value(self.options.tags(at.case_variants()), &value) else {
            return ops_of(&at.missing, site).refuse_found(at.missing.key.as_str(), read_stamp);
        };
        ops_of(&at.missing, site).fill_found(
            at.missing.key.as_str(),
            read_stamp,
            value,
            &self.values.format,
            &options,
        )
    }
}
