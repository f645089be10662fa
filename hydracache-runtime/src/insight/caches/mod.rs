//! The reports about a cache and its keys.
//!
//! | file | contains |
//! |---|---|
//! | `report.rs` | the memory of a cache, its running loads and its latest misses |
//! | `contents.rs` | which functions use the memory, and which entries are the largest |
//! | `own_size.rs` | how full a function is that has a size of its own |
//! | `what_if.rs` | simulated cache sizes; only while somebody looks |
//! | `explain/` | why a key is in the cache or not |
//! | `elsewhere.rs` | the cluster and the second tier |

pub(super) mod contents;
pub(super) mod elsewhere;
pub(super) mod explain;
pub(super) mod own_size;
mod report;
pub(super) mod what_if;
