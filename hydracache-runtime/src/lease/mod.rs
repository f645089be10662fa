//! Until when the memory may answer, if other processes can outdate it. Hits read this, so it is below the
//! engine, although only `sharing/` grants it.
//!
//! | file | contains |
//! |---|---|
//! | `cluster.rs` | the permission of a node to answer from its cache |
//! | `readers.rs` | the same for a cache with a bus or a follower |
//! | `near_copies.rs` | how a second tier tells the memory of changes, and until when copies there may be used |
//! | `near.rs` | what an entry knows of that |
//! | `write_list.rs` | until when a process knows that no writer has fallen silent |
//! | `marker.rs` | one state of a tag or a key in a second tier |

mod cluster;
mod marker;
mod near;
mod near_copies;
mod readers;
mod write_list;

pub use cluster::ClusterLease;
pub use marker::Marker;
pub(crate) use marker::random_number;
pub(crate) use near::{Near, SeenMarkers};
pub(crate) use near_copies::{CopyUse, LeaseEnd};
pub use near_copies::{NearCopies, NearLease, Renewal};
pub use readers::ReaderLease;
pub(crate) use readers::ReaderLeases;
pub(crate) use write_list::ListLease;
