//! Wakes the tasks of a current-thread runtime of tokio from inside that runtime.
//!
//! A task that another thread wakes enters the runtime's global queue. A busy runtime takes one task from
//! there after every 31 others, and no later wake-up moves a task out of it. So the alarms of 200 callers
//! would delay the last one by 6,200 polls. Instead, the timer thread spawns one task, which wakes all that
//! are due.

use std::cell::RefCell;
use std::sync::Weak;
use std::task::{Wake, Waker};
use std::time::Duration;

use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::task;

use super::{Alarm, wake_after, wake_all};
use crate::base::sync::{Arc, PlainMutex};

/// How long due alarms wait for their runtime. It may be blocked, while another thread needs them.
const PATIENCE: Duration = Duration::from_secs(1);

thread_local! {
    /// The relay of the runtime that has set an alarm last. Held weakly, so that only alarms keep a runtime's
    /// handle.
    static OF_THREAD: RefCell<Weak<Relay>> = const { RefCell::new(Weak::new()) };
}

/// The alarms that the tasks of one runtime have set on one thread.
struct Relay {
    runtime: Handle,
    /// The task that has set an alarm last.
    latest: PlainMutex<task::Id>,
    due: PlainMutex<Vec<Waker>>,
}

/// The waker that the timer thread calls in place of `waker`.
pub(super) fn for_timer_thread(waker: Waker) -> Waker {
    let Some(task) = task::try_id() else { return waker };
    let Ok(runtime) = Handle::try_current() else { return waker };
    if runtime.runtime_flavor() != RuntimeFlavor::CurrentThread {
        return waker;
    }
    // `try_with` fails while the thread ends.
    match OF_THREAD.try_with(|known| Relay::note_alarm(&mut known.borrow_mut(), task, runtime)) {
        Ok(relay) => Arc::new(Relayed { relay, task, waker }).into(),
        Err(_) => waker,
    }
}

impl Relay {
    /// Makes `task` the latest of the `known` relay, or of a new one.
    fn note_alarm(known: &mut Weak<Self>, task: task::Id, runtime: Handle) -> Arc<Self> {
        if let Some(relay) = known.upgrade()
            && relay.runtime.id() == runtime.id()
        {
            *relay.latest.lock() = task;
            return relay;
        }
        let relay = Arc::new(Self { runtime, latest: PlainMutex::new(task), due: PlainMutex::default() });
        *known = Arc::downgrade(&relay);
        relay
    }

    fn add_due(self: &Arc<Self>, waker: Waker) {
        let mut due = self.due.lock();
        due.push(waker);
        let is_first = due.len() == 1;
        drop(due);
        if is_first {
            let without_runtime = wake_after(PATIENCE, Arc::clone(self).into());
            let delivery = Delivery { relay: Arc::clone(self), _without_runtime: without_runtime };
            self.runtime.spawn(async move { drop(delivery) });
        }
    }

    fn wake_due(&self) {
        let due = std::mem::take(&mut *self.due.lock());
        wake_all(due);
    }
}

impl Wake for Relay {
    fn wake(self: Arc<Self>) {
        self.wake_due();
    }
}

/// Wakes the due tasks when it is dropped, so also if the runtime has shut down.
struct Delivery {
    relay: Arc<Relay>,
    _without_runtime: Alarm,
}

impl Drop for Delivery {
    fn drop(&mut self) {
        self.relay.wake_due();
    }
}

/// The waker of one alarm.
struct Relayed {
    relay: Arc<Relay>,
    task: task::Id,
    waker: Waker,
}

impl Wake for Relayed {
    fn wake(self: Arc<Self>) {
        let latest = *self.relay.latest.lock();
        // The latest task may be blocking the thread until this alarm. Any other one has returned from its
        // poll, or the latest one could not have run.
        if self.task == latest {
            self.waker.wake_by_ref();
        } else {
            self.relay.add_due(self.waker.clone());
        }
    }
}
