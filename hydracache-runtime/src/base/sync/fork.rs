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
    known.unwrap_or_else(|_| ask())
}

fn ask() -> u32 {
    // Other systems have no `fork`, and WebAssembly has no ids.
    if cfg!(unix) { std::process::id() } else { 1 }
}

/// A static of which a child gets a new one. A thread of the parent may have held a lock in the old one.
pub(crate) struct PerProcess<T>(OnceLock<Box<(u32, T, Self)>>);

impl<T: Default> PerProcess<T> {
    pub(crate) const fn new() -> Self {
        Self(OnceLock::new())
    }

    pub(crate) fn get(&self) -> &T {
        let (process, value, of_child) =
            &**self.0.get_or_init(|| Box::new((process_id(), T::default(), Self::new())));
        if *process == process_id() { value } else { of_child.get() }
    }
}
