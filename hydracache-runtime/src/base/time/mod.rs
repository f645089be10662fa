//! The clock of a cache, and timers that use it.

pub(crate) mod clock;
#[cfg(target_os = "linux")]
mod kernel;
pub(crate) mod position;
pub(crate) mod quantity;
pub(crate) mod sleep;
pub(crate) mod suspend;
pub(crate) mod text;
pub(crate) mod timer;
