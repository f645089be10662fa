//! Nested calls: an entry depends on what its loader has read. `engine/nested` connects this to a cache.
//!
//! A *dependency* is a cell with a stamp. It holds until the cell is raised above that stamp. Tags and
//! namespaces have cells anyway. A [`Ledger`] has those of keys, from the moment in which a loader first
//! reads the cache. Each dependency has its own stamp, so they work between caches.
//!
//! 1. **A writer changes the cache, then takes a number and raises the cell.** Nothing leads from a cell to
//!    the entries that depend on it, so this takes constant time.
//! 2. **A call inside a loader takes its stamp, then looks.** It notes its key, and the cells and
//!    dependencies of the entry. So the set is flat, and keeps no inner value alive.
//! 3. **An entry is valid while all its dependencies hold.** Hits remember the answer until the next
//!    invalidation in one of these caches.
//! 4. **A loader sees no front.** So hits in a front need not ask whether they are inside a loader.
//! 5. **Every outcome has a record**, also an error, an absence and a bypassed call. A waiter takes none
//!    with a broken dependency, unless that load began after its arrival.
//! 6. **The number of dependencies is limited.** Too many are replaced by their *family*: all keys, or all
//!    tags, with the same first segment.
//! 7. **An entry is used only under the leases of what it has read**, those of a second tier or of a cluster.
//! 8. **A value takes the names of its dependencies along** to the second tier and to other nodes, or stays
//!    here.

mod dependencies;
mod ledger;
mod of_cache;
mod reads;
mod recursion;

pub(crate) use dependencies::Dependencies;
pub(crate) use ledger::{Dependent, Kind, Ledger, Name, Written, family};
pub(crate) use reads::Reads;
pub(crate) use recursion::Recursions;
