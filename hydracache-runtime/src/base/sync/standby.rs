//! [`Standby`]: puts off the threads of a cache. A short command that finds all its values on the disk then
//! never starts one.

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};

use super::PlainMutex;
use super::fork::process_id;

type Start = Box<dyn FnOnce() + Send>;

/// Holds back the threads of a cache until it does more than read from its second tier.
///
/// Meanwhile nobody renews its lease, so its copies end by themselves.
pub(crate) struct Standby {
    is_on: AtomicBool,
    /// The child of a `fork` does not get the threads of its parent, started or not.
    process: u32,
    starts: PlainMutex<Vec<Start>>,
}

impl Standby {
    pub(crate) fn new(is_on: bool) -> Self {
        Self { is_on: is_on.into(), process: process_id(), starts: PlainMutex::default() }
    }

    pub(crate) fn is_on(&self) -> bool {
        self.is_on.load(Ordering::Acquire)
    }

    /// Calls `start` when the standby ends, or now if it has ended.
    pub(crate) fn afterwards(&self, start: impl FnOnce() + Send + 'static) {
        // `end` clears the flag before it takes this lock. So a start that is pushed here is never missed.
        let mut starts = self.starts.lock();
        if self.is_on() {
            starts.push(Box::new(start));
            return;
        }
        drop(starts);
        start();
    }

    /// Ends the standby, and makes the calls that were put off. Does nothing in the child of a `fork`.
    pub(crate) fn end(&self) {
        if self.is_on() && self.process == process_id() {
            self.is_on.store(false, Ordering::Release);
            let starts = std::mem::take(&mut *self.starts.lock());
            for start in starts {
                start();
            }
        }
    }
}

impl fmt::Debug for Standby {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Standby").field(&self.is_on()).finish()
    }
}
