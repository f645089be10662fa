//! The bodies of the requests. They are encoded with postcard. Values travel as they are.

use axum::body::Bytes;
use hydracache_runtime::ClusterGeneration;
use serde::{Deserialize, Serialize};

use super::owner_load::OwnerLoadDescriptor;

/// The path for values that the member has.
pub(super) const FETCH: &str = "/cluster/peer-fetch";

/// The path for values that the member may load.
pub(super) const LOAD: &str = "/cluster/owner-load";

/// Asks a member for a value.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Question {
    /// Another process may have taken the address of the member.
    pub(super) member: String,
    /// The start of the member that is meant. `None` for any.
    pub(super) generation: Option<ClusterGeneration>,
    pub(super) key: String,
    /// How to load the value if the member has none.
    pub(super) load: Option<OwnerLoadDescriptor>,
}

impl Question {
    pub(super) fn path(&self) -> &'static str {
        if self.load.is_some() { LOAD } else { FETCH }
    }

    pub(super) fn encode(&self) -> Bytes {
        postcard::to_vec(self).expect("a vector accepts any number of bytes").into()
    }
}
