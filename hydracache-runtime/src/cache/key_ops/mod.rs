//! Operations on one key, shared by [`HydraCache`](crate::HydraCache), typed views and annotated functions.
//!
//! | file | contains |
//! |---|---|
//! | `front.rs` | hits in the front of the thread |
//! | `keys.rs` | the stored form of a key |
//! | `read.rs` | reads that do not load |
//! | `write.rs` | put, fill, remove, expire, write intents |
//! | `load.rs` | the first steps of a `get_or_load`: look up and decide |
//! | `read_through.rs` | the result of these steps: a hit, or a load that is about to start |
//! | `view.rs` | how caches and typed views turn their keys into texts |

mod front;
mod keys;
mod load;
mod read;
mod read_through;
pub(crate) mod view;
mod write;

pub(crate) use crate::load::{Function, KeyOps, Namespace};
pub(crate) use load::LoadRequest;
pub(crate) use read_through::ReadThrough;
