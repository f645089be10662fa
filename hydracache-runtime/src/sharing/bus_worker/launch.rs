//! Starts the thread of a bus worker, at once or after the standby of its cache.

use std::{io, thread};

use tokio::runtime::Runtime;

use super::BusWorker;
use crate::base::error::Error;
use crate::base::sync::Arc;
use crate::engine::Engine;

/// A worker without its thread.
struct Unstarted(Option<(Runtime, BusWorker)>);

impl Drop for Unstarted {
    /// tokio panics if a runtime is dropped in an async task.
    fn drop(&mut self) {
        if let Some((runtime, _)) = self.0.take() {
            runtime.shutdown_background();
        }
    }
}

impl Unstarted {
    fn start(mut self) -> io::Result<()> {
        // The closure owns all of `self`, so `Drop` also shuts the runtime down if no thread can be started.
        let work = move || {
            if let Some((runtime, worker)) = self.0.take() {
                worker.run_on(runtime);
            }
        };
        thread::Builder::new().name("hydracache-bus".into()).spawn(work).map(drop)
    }
}

/// Starts the thread now, or when the standby of the cache ends. An error of that later start goes to those
/// who wait for the queue.
pub(super) fn launch(engine: &Engine, runtime: Runtime, worker: BusWorker) -> io::Result<()> {
    let queue = Arc::clone(&worker.publisher.queue);
    let standby = &engine.config().standby;
    let unstarted = Unstarted(Some((runtime, worker)));
    if !standby.is_on() {
        return unstarted.start();
    }
    standby.afterwards(move || {
        if let Err(error) = unstarted.start() {
            // Without this failure, callers would wait for their invalidations forever.
            queue.failed(
                0,
                &Error::caused_by("no thread syncs the second tier; raise the limit on threads", error),
            );
        }
    });
    Ok(())
}
