//! The gate of one function, which keeps a running write from overloading the source.
//!
//! A write hides its targets while it runs, so their reads go to the source. If those fill the connection
//! pool, the next write waits for a connection and hides for longer, and the service never recovers. So the
//! loads that a write causes pass a gate. The other calls wait in front of it, where they can still get a
//! hit.
//!
//! `engine/hiding/disturbed.rs` says which calls a write *disturbs*, and `load/call/gated.rs` takes a call
//! through these rules:
//!
//! 1. **A disturbed call gives up an earlier load** when that has run for a quarter of the usual time, and
//!    shares the next one. It would refuse the outcome of the earlier load anyway. It keeps waiting while its
//!    key runs over four other loads, or its function has `batch`.
//! 2. **Its load passes the gate.** The gate has no limit until a load ends *late*: after twice the usual
//!    time, and at least 20 ms. Each late end removes half a place, down to `max_extra_loads`, and each
//!    timely end adds half a place. While calls wait, the other misses of the function queue too.
//! 3. **If no load ends for as long as makes one overdue, the gate gives up** until it is idle, because the
//!    waiters may hold all connections.
//! 4. **A waiting call is hidden only by the writes that began before it,** so it takes its hit when those
//!    have ended. See `Hiding::mark_beginning`.
//!
//! Rule 1 alone would add loads to a full pool. Each detail is needed too:
//!
//! | without | this happens |
//! |---|---|
//! | other misses in the queue | After a cancelled write, the cold cache collapses for good. |
//! | ignoring the time of a load in a [crowd](Visit::is_crowded) | Congestion becomes usual, and the service collapses. |
//! | free places for the oldest and the newest waiter in turn | Recovery takes 21 instead of 15 s. |
//! | half places | If the source gets five times slower, calls wait 253 instead of 100 ms. |
//! | rule 1's limit for one key | A slow key runs 600 loads at once. |
//! | an idle gate that forgets its limit | An hour after one late load, 200 reads take 8 s instead of 1. |
//! | rule 3 | Requests that hold a connection wait 40 s after one burst. |
//! | the exemption for calls inside a load with the same gate | Nested raw keys wait 63 s. |
//! | either test for a spoiled load | Up to 2 % or 14 % of nested pages time out. |
//!
//! A fixed number of places would be simpler, but with four, reads take 6 s although the pool has room.
//!
//! | file | contains |
//! |---|---|
//! | `places.rs` | how many loads may run, and which call is next |
//! | `visit.rs` | one call at the gate, and when it looks again |
//! | `pass.rs` | the place of a running load |

mod pass;
mod places;
mod visit;

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::task::Waker;

use self::places::Places;
use crate::base::sync::PlainMutex;

pub(crate) use pass::Pass;
pub(crate) use visit::{Terms, Visit};

#[derive(Debug, Default)]
pub(crate) struct Gate {
    places: PlainMutex<Places>,
    /// The length of the queue. Each miss reads it, and needs no lock for that.
    waiting: AtomicUsize,
}

impl Gate {
    /// How many calls wait now.
    #[inline]
    pub(crate) fn waiting(&self) -> usize {
        self.waiting.load(Relaxed)
    }

    /// Changes the places, and wakes the waiters that get one by that.
    fn change<R>(&self, change: impl FnOnce(&mut Places) -> R) -> R {
        let mut places = self.places.lock();
        let result = change(&mut places);
        let chosen = places.hand_out();
        self.waiting.store(places.waiting(), Relaxed);
        drop(places);
        chosen.into_iter().for_each(Waker::wake);
        result
    }
}
