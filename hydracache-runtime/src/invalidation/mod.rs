//! Invalidations as values, and the receipt of a write. They contain keys and tags, never values.
//!
//! [`message`] has the messages, and [`outgoing`] the form of their keys and tags for other processes. A
//! [`ticket`](mod@ticket) says when one is published. `sharing/bus` carries them.

pub(crate) mod announced;
mod message;
mod not_confirmed;
mod outgoing;
pub(crate) mod receipt;
mod ticket;
mod waits;

pub use crate::base::time::position::CachePosition;
pub use message::{CacheInvalidation, CacheInvalidationMessage};
pub use not_confirmed::NotConfirmed;
pub(crate) use ticket::{Resolver, Ticket, ticket};
pub(crate) use waits::WriteWaits;
