//! The times of a load: its timeout, its waits, and how long loads of its function usually take.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use super::{Claim, schedule};
use crate::base::time::clock::Tick;
use crate::entry::{Entry, GivenUp};

/// The times that few loads need.
#[derive(Default)]
pub(super) struct Timing {
    /// How many nanoseconds after the read stamp the load timeout starts.
    timeout_delay: AtomicU64,
    /// How many nanoseconds its call has waited before the load began.
    waited_in_line: AtomicU64,
    /// How many nanoseconds the load has waited in vain for the owner of its key, or for another process's
    /// load.
    waited_for_process: AtomicU64,
    /// The time of the load stays out of the usual time of its function.
    is_unusual: AtomicBool,
}

/// Measures one load.
#[derive(Clone, Copy)]
pub(crate) struct LoadTimer<'a> {
    pub(in crate::engine) claim: &'a Claim,
}

impl LoadTimer<'_> {
    /// When the load timeout expires. [`Tick::NEVER`] without one, and while it is suspended.
    pub(crate) fn deadline(self) -> Tick {
        match self.claim.options.policy.load_timeout {
            0 => Tick::NEVER,
            timeout => {
                let delay =
                    self.claim.rare().map_or(0, |rare| rare.timing.timeout_delay.load(Ordering::Relaxed));
                self.claim.read_stamp.at.plus(delay).plus(timeout)
            }
        }
    }

    /// Stops the load timeout, for a loader that waits for a query with the keys of others.
    pub(crate) fn suspend_timeout(self) {
        if self.claim.options.policy.load_timeout != 0 {
            // The sum in `deadline` saturates, so this delay makes the deadline `Tick::NEVER`.
            self.claim.rare_or_new().timing.timeout_delay.store(u64::MAX, Ordering::Relaxed);
        }
    }

    /// Starts the whole load timeout now. Only the loader may call it: nobody is woken here, and
    /// `Limits::poll` sees the new deadline only because it follows each poll of the loader.
    pub(crate) fn restart_timeout(self) {
        if self.claim.options.policy.load_timeout != 0 {
            let delay = self.claim.engine.now().nanos_since(self.claim.read_stamp.at);
            self.claim.rare_or_new().timing.timeout_delay.store(delay, Ordering::Relaxed);
        }
    }

    /// Records that the call has waited in the line of its key until `now`. Call it before the load takes its
    /// own read stamp.
    pub(super) fn record_wait_in_line(self, now: Tick) {
        let waited = now.nanos_since(self.claim.read_stamp.at);
        self.claim.rare_or_new().timing.waited_in_line.store(waited, Ordering::Relaxed);
    }

    /// When the call of this load began.
    pub(super) fn called_at(self) -> Tick {
        let waited = self.claim.rare().map_or(0, |rare| rare.timing.waited_in_line.load(Ordering::Relaxed));
        self.claim.read_stamp.at.minus(waited)
    }

    /// Records in the `entry` of this load how long it took, if that was unusual. Otherwise a key that is
    /// always slow would seem to hang, and the hang of a quick key would go unnoticed.
    #[inline]
    pub(crate) fn record_unusual_answer(self, entry: &Entry, now: Tick) {
        #[cold]
        fn record(claim: &Claim, entry: &Entry, now: Tick) {
            let answered_in = claim.timer().without_vain_wait(now.nanos_since(claim.read_stamp.at));
            if claim.timer().usual_time().is_some_and(|usual| schedule::is_unusual_answer(answered_in, usual))
            {
                entry.update_given_up(|before| Some(GivenUp { answered_in, ..before }));
            }
        }
        if self.claim.notices_hangs() {
            record(self.claim, entry, now);
        }
    }

    /// Records that the load begins only now, because the owner of the key has not returned the value.
    pub(crate) fn begin_after_owner(self) {
        self.record_vain_wait();
        self.restart_timeout();
    }

    /// Records that the load has waited for another process until now, and has got no value.
    pub(crate) fn record_vain_wait(self) {
        let waited = self.claim.engine.now().nanos_since(self.claim.read_stamp.at);
        self.claim.rare_or_new().timing.waited_for_process.store(waited, Ordering::Relaxed);
    }

    /// The rest of the time that the load `took`. As a part of the usual time, such a wait would make the
    /// next one longer.
    #[inline]
    fn without_vain_wait(self, took: u64) -> u64 {
        took.saturating_sub(
            self.claim.rare().map_or(0, |rare| rare.timing.waited_for_process.load(Ordering::Relaxed)),
        )
    }

    /// Adds a load that has ended `took` nanoseconds after its read stamp to the usual time.
    #[inline]
    pub(crate) fn add_to_usual_time(self, took: u64) {
        let own_time = self.without_vain_wait(took);
        self.claim.extra_loads().record_answer(took);
        if !self.claim.rare().is_some_and(|rare| rare.timing.is_unusual.load(Ordering::Relaxed)) {
            self.claim.engine.tally.of(self.claim.counters.as_ref()).load_times().add(own_time);
        }
    }

    /// Keeps the time of this load out of the usual time of its function.
    pub(crate) fn leave_out_of_usual_time(self) {
        self.claim.rare_or_new().timing.is_unusual.store(true, Ordering::Relaxed);
    }

    /// How long a load of this function usually takes, in nanoseconds.
    pub(crate) fn usual_time(self) -> Option<u64> {
        self.claim.engine.tally.of(self.claim.counters.as_ref()).load_times().usual()
    }
}
