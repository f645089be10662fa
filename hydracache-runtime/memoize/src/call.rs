//! One call of a memoized function. In outline, the attribute expands to this:
//!
//! ```text
//! let mut miss = match site.look_up(&key) {
//!     Lookup::Hit(output) => return output,
//!     Lookup::Miss(miss) => miss,
//! };
//! let output = body(arguments);
//! site.finish(&mut miss, &output);
//! output
//! ```
//!
//! The body runs between the two steps, not inside one, so that it can take over the arguments that the key
//! has borrowed. No lock is held while it runs.
//!
//! A function with the option `context` has its own two steps, in the module of that name.

use crate::audit::{self, Check, Verdict};
use crate::cached_reads::cached_reads;
use crate::key::{Key, StoredKey};
use crate::output::{Conversion, Value};
use crate::recursion::{self, Level};
use crate::single_flight::{Turn, WAIT_TIMEOUT};
use crate::site::Site;
use crate::storage::{NewEntry, RecursionId, Table};

/// Whether a call has to run the body.
#[derive(Debug)]
pub enum Lookup<R, M> {
    Hit(R),
    Miss(M),
}

/// A call whose body is running. Each level of a recursion has one on the stack, so it is kept small.
#[expect(missing_debug_implementations, reason = "only generated code holds it")]
pub struct Miss<K: 'static, V: 'static> {
    table: &'static Table<K, V>,
    hash: u64,
    /// `None` once it is stored.
    key: Option<K>,
    clears_at_start: u32,
    cached_reads_at_start: u32,
    level: Option<Level>,
    /// Set if the call was a hit, and the body runs only for the audit.
    check: Option<Check>,
}

/// The caller drops the turn after [`Site::finish`], so that those who waited find the value.
type MissInTurn<K, V> = (Miss<K, V>, Option<Turn>);

impl Site {
    /// Begins a call.
    ///
    /// `_instance` is a closure in the function, so its type differs for each instance of a generic function.
    /// Without `AUDITS`, the program contains no code for the audit.
    ///
    /// A debug build does not inline it, because all its variables would be in each level of a recursion.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub fn look_up<const AUDITS: bool, I: 'static, K: Key, R, C: Conversion<R>>(
        &'static self,
        _instance: I,
        key: &K,
        conversion: C,
    ) -> Lookup<R, Miss<K::Stored, C::Value>> {
        let table = self.table::<I, _, _>();
        let hash = table.hash_of(key);
        // A recursion uses its states even if the function is disabled, or it might never end.
        let may_hit = !self.is_disabled() || recursion::is_inside(self);
        let stored = if may_hit { table.get(hash, key) } else { None };
        let check = if AUDITS && stored.is_some() { Check::begin() } else { None };
        match stored {
            Some(value) if check.is_none() => Lookup::Hit(conversion.output(value)),
            _ => Lookup::Miss(Miss {
                table,
                hash,
                key: Some(key.to_stored()),
                level: if self.tracks_recursions() { Level::enter(self) } else { None },
                clears_at_start: self.clears.mark(),
                cached_reads_at_start: cached_reads(),
                check,
            }),
        }
    }

    /// Begins a call with `single_flight`.
    pub fn look_up_in_turn<const AUDITS: bool, I: 'static, K: Key, R, C: Conversion<R>>(
        &'static self,
        instance: I,
        key: &K,
        conversion: C,
    ) -> Lookup<R, MissInTurn<K::Stored, C::Value>> {
        let mut miss = match self.look_up::<AUDITS, I, K, R, C>(instance, key, conversion) {
            Lookup::Hit(output) => return Lookup::Hit(output),
            Lookup::Miss(miss) => miss,
        };
        let stores_nothing = miss.check.is_some() || self.is_disabled();
        if stores_nothing {
            return Lookup::Miss((miss, None));
        }
        let turn = self.flights.take_turn(miss.hash, WAIT_TIMEOUT);
        // The body starts only now. Otherwise a `clear` during the wait would make every waiter run it.
        miss.clears_at_start = self.clears.mark();
        match miss.table.get(miss.hash, key) {
            Some(value) => Lookup::Hit(conversion.output(value)),
            None => Lookup::Miss((miss, Some(turn))),
        }
    }

    /// Ends a call whose body has returned. `compare` takes a stored output and a new one, and returns `None`
    /// if that is an error.
    ///
    /// It borrows the `miss`, because a move would put a second one into each level of a recursion.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub fn finish<const AUDITS: bool, K: StoredKey, R, C: Conversion<R>>(
        &'static self,
        miss: &mut Miss<K, C::Value>,
        output: &mut R,
        conversion: C,
        compare: impl FnOnce(&R, &R) -> Option<Verdict>,
    ) {
        if AUDITS && miss.check.is_some() {
            self.audit(miss, output, conversion, compare);
        } else {
            self.store(miss, conversion.value(output));
        }
    }

    /// `value` is `None` for an error. Not inlined, so that its variables are not in each level of a
    /// recursion.
    #[inline(never)]
    fn store<K: StoredKey, V: Value>(&'static self, miss: &mut Miss<K, V>, value: Option<&V>) {
        let has_read_cache = cached_reads() != miss.cached_reads_at_start;
        if has_read_cache {
            self.report_cached_read();
        }
        let recursion = miss.level.as_ref().map_or(RecursionId::NONE, Level::recursion);
        let is_wanted = !self.is_disabled() || recursion != RecursionId::NONE;
        match miss.key.take().zip(value) {
            Some((key, value)) if is_wanted && !has_read_cache => {
                let may_overflow = miss.level.is_some() && self.shrinks_later();
                let entry = NewEntry { key, value: value.clone(), recursion, may_overflow };
                miss.table.store(miss.hash, entry, || self.clears.overlap(miss.clears_at_start));
            }
            _ => miss.table.count_load(miss.hash),
        }
    }

    /// Panics if the new `output` differs from the stored one.
    #[cold]
    fn audit<K: StoredKey, R, C: Conversion<R>>(
        &self,
        miss: &mut Miss<K, C::Value>,
        output: &mut R,
        conversion: C,
        compare: impl FnOnce(&R, &R) -> Option<Verdict>,
    ) {
        let Some(stored) = miss.key.as_ref().and_then(|key| miss.table.peek(miss.hash, key)) else { return };
        // A program may change what the body reads, if it then clears the function.
        if self.clears.overlap(miss.clears_at_start) {
            return;
        }
        let stored = conversion.output(stored);
        match compare(&stored, output) {
            Some(Verdict::Same) => {}
            Some(Verdict::Incomparable) => self.report_incomparable(),
            Some(Verdict::Different(difference)) => audit::fail(self.name(), &difference),
            None => audit::fail(self.name(), "an error"),
        }
        // The caller gets the same `Arc`, for example, as without the audit.
        *output = stored;
    }
}
