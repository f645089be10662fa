//! Wakers collected under a lock, to be called after its release.

use std::task::Waker;

use crate::base::time::timer::wake_all;

/// The wakers of subscribers that wait for a published event. Dropping this wakes them.
///
/// A waker runs code of the caller's executor, which must not happen under a lock of the cache. So a
/// publisher that holds a lock drops this after releasing the lock.
#[derive(Debug, Default)]
#[must_use = "drop it after releasing the lock: that wakes the waiting subscribers"]
pub(crate) struct Wakes(Vec<Waker>);

impl Wakes {
    pub(super) fn push(&mut self, waker: Waker) {
        self.0.push(waker);
    }
}

impl Drop for Wakes {
    #[inline]
    fn drop(&mut self) {
        // Nearly always empty: each write of the cache has one.
        if !self.0.is_empty() {
            wake_all(self.0.drain(..));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU32, Ordering};
    use std::task::Wake;

    use super::*;

    struct Counting(AtomicU32);

    impl Wake for Counting {
        fn wake(self: Arc<Self>) {
            self.0.fetch_add(1, Ordering::SeqCst);
        }
    }

    struct Panicking;

    impl Wake for Panicking {
        fn wake(self: Arc<Self>) {
            panic!("this waker always panics");
        }
    }

    #[test]
    fn dropping_wakes_all_even_if_one_waker_panics() {
        let woken = Arc::new(Counting(AtomicU32::new(0)));
        let mut wakes = Wakes::default();
        wakes.push(Arc::clone(&woken).into());
        wakes.push(Arc::new(Panicking).into());
        wakes.push(Arc::clone(&woken).into());
        assert_eq!(woken.0.load(Ordering::SeqCst), 0);
        drop(wakes);
        assert_eq!(woken.0.load(Ordering::SeqCst), 2);
    }
}
