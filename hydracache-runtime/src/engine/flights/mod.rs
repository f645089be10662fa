//! The running loads of one cache: who has claimed a key, who waits for it, and whether it was written since.

mod cancellation;
mod flight;
mod progress;
mod table;

pub(crate) use cancellation::Cancellation;
pub(crate) use flight::{Flight, FlightResult, FlightState, Outcome, TierCheck};
pub(crate) use progress::{Progress, Watcher};
pub(crate) use table::{Flights, Shard, Slot};
