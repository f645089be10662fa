//! Functions with `loader`, which can be called by their name.
//!
//! | file | contains |
//! |---|---|
//! | `loader.rs` | the descriptor of such a function |
//! | `by_name.rs` | calls it in this process |
//! | `for_peers.rs` | lets other nodes of a cluster call it |
//! | `off.rs` | replaces this module without the `sharing` feature |

mod by_name;
pub(crate) mod for_peers;
pub(crate) mod loader;

use self::loader::loaders;
use crate::functions::runtime::Runtime;
use crate::problem::Finding;

/// The problems with instances that loaders need but the runtime does not have.
pub(super) fn missing_instances(runtime: &Runtime) -> impl Iterator<Item = Finding> {
    loaders().iter().flat_map(|loader| loader.missing(runtime))
}

pub(super) fn serve_peers(runtime: &Runtime) {
    runtime.serve_peers();
}
