//! The option `context`: arguments that are known by their address instead of their value.
//!
//! What a running call has borrowed can neither change nor be freed. So until that call ends, an address
//! inside it stands for one value. Each thread lists what its running calls have borrowed, and empties a
//! table as soon as one of the borrows that it relies on ends.
//!
//! - `borrowed`: the memory behind a reference.
//! - `borrows`: the list of a thread, which decides which table a call uses.
//! - `spare`: the empty tables that a thread keeps for its next inputs.
//! - `table`: the results of one function for one context.

mod borrowed;
mod borrows;
mod spare;
mod table;

pub use self::borrowed::{Borrowed, OtherReference, Reference};
use self::borrows::{Outermost, Role};
use self::table::Place;
use crate::cached_reads::cached_reads;
use crate::call::Lookup;
use crate::key::{Key, StoredKey};
use crate::output::Conversion;
use crate::site::Site;

/// A call whose body is running. Its context has `N` references.
#[expect(missing_debug_implementations, reason = "only generated code holds it")]
pub enum Running<I, K, V, const N: usize> {
    /// Nothing can ask for its result again, so that is not stored.
    Outermost(Outermost),
    Inner {
        place: Place<I, K, V, N>,
        key: K,
        cached_reads_at_start: u32,
    },
}

impl Site {
    /// As [`look_up`](Self::look_up), for a function with a `context`.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub fn look_up_in_context<I: 'static, K: Key, R, C: Conversion<R>, const N: usize>(
        &self,
        _instance: I,
        context: [Borrowed; N],
        key: &K,
        conversion: C,
    ) -> Lookup<R, Running<I, K::Stored, C::Value, N>> {
        let place = match borrows::enter(self, context) {
            Role::Inner(place) => place,
            Role::Outermost(outermost) => return Lookup::Miss(Running::Outermost(outermost)),
        };
        match place.get(key) {
            Some(value) => Lookup::Hit(conversion.output(value)),
            None => Lookup::Miss(Running::Inner {
                place,
                key: key.to_stored(),
                cached_reads_at_start: cached_reads(),
            }),
        }
    }

    /// As [`finish`](Self::finish), for a function with a `context`.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub fn finish_in_context<I: 'static, K: StoredKey, R, C: Conversion<R>, const N: usize>(
        &'static self,
        running: Running<I, K, C::Value, N>,
        output: &R,
        conversion: C,
    ) {
        let Running::Inner { place, key, cached_reads_at_start } = running else { return };
        if cached_reads() != cached_reads_at_start {
            self.report_cached_read();
        } else if let Some(value) = conversion.value(output) {
            place.insert(key, value.clone());
        }
    }
}
