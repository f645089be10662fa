//! After a `fork`, the child has the memory of its parent, but none of its other threads.

use std::cell::RefCell;
use std::sync::OnceLock;

thread_local! {
    static KNOWN: RefCell<(forkguard::Guard, u32)> = RefCell::new((forkguard::new(), ask()));
}

/// The id of this process, without a system call.
pub(crate) fn process_id() -> u32 {
    let known = KNOWN.try_with(|known| {
        let (guard, id) = &mut *known.borrow_mut();
        if guard.detected_fork() {
            *id = ask();
        }
        *id
    });
    // An exiting thread may have dropped its thread-local already.
    known.unwrap_or_else(|_| ask())
}

/// Asks the system for the id of this process.
fn ask() -> u32 {
    // Other systems have no `fork`, and WebAssembly has no ids.
    if cfg!(unix) { std::process::id() } else { 1 }
}

/// A static of which a child gets a new one. A thread of the parent may have held a lock in the old one.
pub(crate) struct PerProcess<T>(OnceLock<Box<OfProcess<T>>>);

struct OfProcess<T> {
    process: u32,
    value: T,
    /// Stays empty in `process`. A child fills its own copy of it.
    of_child: PerProcess<T>,
}

impl<T: Default> PerProcess<T> {
    pub(crate) const fn new() -> Self {
        Self(OnceLock::new())
    }

    /// The value of this process, which the first call creates. The values of its ancestors are passed over.
    pub(crate) fn get(&self) -> &T {
        let first = self.0.get_or_init(|| {
            Box::new(OfProcess { process: process_id(), value: T::default(), of_child: Self::new() })
        });
        if first.process == process_id() { &first.value } else { first.of_child.get() }
    }
}
