//! Invalidation messages between caches. They contain keys and tags, never values.
//!
//! Each message has a publisher, a generation and a number. So a receiver can detect lost messages on any
//! transport. It then requests a replay, or flushes its cache.
//!
//! - [`message`]: the messages; [`outgoing`]: their keys and tags; [`frame`]: their encoding as bytes.
//! - [`bus`]: the trait for transports; [`in_memory`] and [`framed`]: the two in-process buses, both based on
//!   [`log`].
//! - [`publish_queue`]: what a cache still has to publish; [`positions`]: what it has received. Neither does
//!   any I/O. `engine/bus_worker` is the only module that drives them.

mod bus;
mod frame;
mod framed;
mod gap;
mod heads;
mod in_memory;
mod log;
mod message;
mod outgoing;
mod positions;
mod progress;
mod publish_queue;
pub(crate) mod receipt;
mod ticket;

pub use crate::time::position::CachePosition;
pub use bus::{CacheInvalidationBus, CacheInvalidationReceive, CacheInvalidationReceiver};
pub use frame::CacheInvalidationFrame;
pub use framed::InMemoryFramedInvalidationBus;
pub(crate) use gap::Gap;
pub use in_memory::InMemoryInvalidationBus;
pub(crate) use log::{Log, Next, Tail};
pub use message::{CacheInvalidation, CacheInvalidationMessage};
pub(crate) use positions::{Positions, Verdict};
pub use progress::ReadProgress;
pub(crate) use publish_queue::PublishQueue;
pub(crate) use ticket::{Resolver, Ticket, ticket};
