//! The background refreshes that are running in this process, so that `drain` can wait for them.

use event_listener::Event;

use crate::base::sync::PlainMutex;
use crate::base::sync::fork::PerProcess;
use crate::engine::Engine;

/// The child of a `fork` has its own list, because it has none of the threads that run those of its parent.
static ALL: PerProcess<Refreshes> = PerProcess::new();

#[derive(Default)]
struct Refreshes {
    list: PlainMutex<List>,
    ended: Event,
}

#[derive(Default)]
struct List {
    /// The number of each refresh, and the id of its cache. The budgets keep this list short.
    running: Vec<(u64, u64)>,
    next_number: u64,
}

/// Lists a refresh as running, until this is dropped.
pub(super) struct RunningRefresh {
    all: &'static Refreshes,
    number: u64,
}

impl RunningRefresh {
    pub(super) fn begin(engine: &Engine) -> Self {
        let all = ALL.get();
        let mut list = all.list.lock();
        let number = list.next_number;
        list.next_number += 1;
        list.running.push((number, engine.id()));
        Self { all, number }
    }
}

impl Drop for RunningRefresh {
    fn drop(&mut self) {
        self.all.list.lock().running.retain(|(number, _)| *number != self.number);
        self.all.ended.notify(usize::MAX);
    }
}

/// The refreshes that were running at one moment. Later ones do not count, so steady traffic cannot prolong a
/// wait.
pub(crate) struct RunningRefreshes {
    /// `None` for all caches.
    cache: Option<u64>,
    first_later_number: u64,
}

impl RunningRefreshes {
    /// Those of one cache, or of the whole process.
    pub(crate) fn now(of: Option<&Engine>) -> Self {
        Self { cache: of.map(Engine::id), first_later_number: ALL.get().list.lock().next_number }
    }

    pub(crate) fn have_ended(&self) -> bool {
        let is_one_of_these = |&(number, cache): &(u64, u64)| {
            number < self.first_later_number && self.cache.is_none_or(|own| own == cache)
        };
        !ALL.get().list.lock().running.iter().any(is_one_of_these)
    }

    pub(crate) async fn ended(&self) {
        loop {
            // Listening begins before the check, so that a refresh which ends in between still wakes this task.
            let one_has_ended = ALL.get().ended.listen();
            if self.have_ended() {
                return;
            }
            one_has_ended.await;
        }
    }
}
