//! A limit on the work that waiting causes. Each caller of a hung load wakes up twice a minute, so a crowd
//! that waits for a day on the manual clock would keep the processor busy for long.

use std::cell::Cell;
use std::future::poll_fn;

use tokio::sync::Notify;

/// What an ordinary read needs.
const USUAL_POLLS: u32 = 4;

/// Extra polls, across all reads of a run.
const MAX_WAKEUPS: u32 = 5_000;

#[derive(Default)]
pub(super) struct Wakeups {
    count: Cell<u32>,
    exceeded: Notify,
}

impl Wakeups {
    pub(super) fn count<F: Future>(&self, read: F) -> impl Future<Output = F::Output> {
        let (mut read, mut polls) = (Box::pin(read), 0);
        poll_fn(move |context| {
            polls += 1;
            if polls > USUAL_POLLS && self.count.replace(self.count.get() + 1) >= MAX_WAKEUPS {
                self.exceeded.notify_one();
            }
            read.as_mut().poll(context)
        })
    }

    pub(super) async fn exceeded(&self) {
        self.exceeded.notified().await;
    }
}
