//! [`Export`]: passes numbers on in regular intervals.

use std::fmt;
use std::sync::mpsc::{RecvTimeoutError, SyncSender, sync_channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

/// How often the numbers are passed on.
const INTERVAL: Duration = Duration::from_secs(5);

/// A running export. Keep it as long as the numbers are needed: dropping it stops the export.
///
/// A thread passes the numbers on every 5 seconds.
#[must_use = "the export ends when this is dropped"]
pub struct Export {
    step: Arc<Mutex<Box<dyn FnMut() + Send>>>,
    /// Dropped to stop the thread.
    _running: SyncSender<()>,
}

impl Export {
    /// Runs `step` in regular intervals.
    pub(super) fn start(step: impl FnMut() + Send + 'static) -> Self {
        let step: Arc<Mutex<Box<dyn FnMut() + Send>>> = Arc::new(Mutex::new(Box::new(step)));
        let (running, ended) = sync_channel(0);
        let in_thread = Arc::clone(&step);
        let thread = thread::Builder::new().name("hydracache-export".into()).spawn(move || {
            while let Err(RecvTimeoutError::Timeout) = ended.recv_timeout(INTERVAL) {
                run(&in_thread);
            }
        });
        if let Err(error) = thread {
            tracing::warn!(%error, "the numbers of the caches are not exported, because the thread could not be started");
        }
        Self { step, _running: running }
    }

    /// Passes the present numbers on, for example before the process exits.
    pub fn flush(&self) {
        run(&self.step);
    }
}

fn run(step: &Mutex<Box<dyn FnMut() + Send>>) {
    // A panic of the monitoring library leaves numbers out, which the next step passes on.
    (step.lock().unwrap_or_else(PoisonError::into_inner))();
}

impl fmt::Debug for Export {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Export").finish_non_exhaustive()
    }
}
