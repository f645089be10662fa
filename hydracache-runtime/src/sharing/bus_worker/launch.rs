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
        let work = move || self.0.take().map(|(runtime, worker)| worker.run_on(runtime));
        thread::Builder::new().name("hydracache-bus".into()).spawn(work).map(drop)
    }
}

pub(super) fn launch(engine: &Engine, runtime: Runtime, worker: BusWorker) -> io::Result<()> {
    let (queue, standby) = (Arc::clone(&worker.publisher.queue), &engine.config().standby);
    let unstarted = Unstarted(Some((runtime, worker)));
    if !standby.is_on() {
        return unstarted.start();
    }
    standby.afterwards(move || {
        if let Err(error) = unstarted.start() {
            // Otherwise callers would wait for it forever.
            queue.failed(
                0,
                &Error::caused_by("no thread syncs the second tier; raise the limit on threads", error),
            );
        }
    });
    Ok(())
}
