//! What a cache does only with the `sharing` feature.
//!
//! | file | contains |
//! |---|---|
//! | `methods.rs` | values as bytes, the state of the second tier, and the cache as a node of a cluster |
//! | `cluster_builder.rs` | the settings of such a node |
//! | `catch_up.rs` | waits until the invalidations of other processes have arrived |
//! | `off.rs` | replaces this module without the feature |

mod catch_up;
pub(crate) mod cluster_builder;
mod methods;

pub(super) use self::catch_up::catch_up;
pub(super) use crate::sharing::unsent::{drain_cache, drain_process};
