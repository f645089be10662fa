//! A call of a cached function, from its hit to its load.
//!
//! | file | contains |
//! |---|---|
//! | `hot_cache.rs` | annotated functions and the thread-local cache (`engine/hot_hit.rs`): a hit without the text of its key |
//! | `lookup.rs` | the look-up of an annotated function in the store: the first two steps of `load/mod.rs` |
//! | `locate.rs` | finds the cache of a call |
//! | `reach.rs` | whether it gets as far as its key there |
//! | `bypass.rs`, `warnings.rs` | calls that do not, and the reports of why |
//! | `load.rs` | the load of an annotated function after a miss: adoptable, in the task of the caller, or blocking |
//! | `refresh.rs` | the background refresh of an annotated function: refresh-ahead and stale-while-revalidate |
//! | `request.rs` | `fetch` and `refresh`: calls of the annotated function that ask its look-up for something special |

pub(super) mod bypass;
mod hot_cache;
pub(super) mod load;
pub(super) mod locate;
pub(super) mod lookup;
pub(super) mod reach;
pub(super) mod refresh;
pub(super) mod request;
pub(super) mod warnings;
