//! The background refreshes that are running in this process, so that `drain` can wait for them.

use std::time::Duration;

use event_listener::Event;

use crate::base::platform::Instant;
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
    /// The budgets keep this list short.
    running: Vec<Listed>,
    next_number: u64,
}

struct Listed {
    number: u64,
    /// The id of its cache.
    cache: u64,
    began: Instant,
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
        list.running.push(Listed { number, cache: engine.id(), began: Instant::now() });
        Self { all, number }
    }
}

impl Drop for RunningRefresh {
    fn drop(&mut self) {
        self.all.list.lock().running.retain(|listed| listed.number != self.number);
        self.all.ended.notify(usize::MAX);
    }
}

/// The numbers of the refreshes that were running at one moment. Later ones do not count, so steady traffic
/// cannot prolong a wait.
#[derive(Default)]
pub(crate) struct RunningRefreshes(Vec<u64>);

impl RunningRefreshes {
    /// Those of one cache, or of the whole process. A refresh that has run for `timeout` already is left out,
    /// or one source that hangs would delay each later wait.
    pub(crate) fn now(of: Option<&Engine>, timeout: Duration) -> Self {
        let mut numbers = Vec::new();
        for listed in &ALL.get().list.lock().running {
            let is_of_cache = of.is_none_or(|engine| engine.id() == listed.cache);
            if is_of_cache && listed.began.elapsed() < timeout {
                numbers.push(listed.number);
            }
        }
        Self(numbers)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) async fn ended(&self) {
        let all = ALL.get();
        loop {
            // Listening begins before the check, so that a refresh which ends in between still wakes this
            // task.
            let one_has_ended = all.ended.listen();
            let is_any_running = all.list.lock().running.iter().any(|listed| self.0.contains(&listed.number));
            if !is_any_running {
                return;
            }
            one_has_ended.await;
        }
    }
}
