//! A thread with a tokio runtime, for connections that must outlive the runtime in which a cache was built.

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::{io, thread};

use tokio::runtime::{Builder, Handle};
use tokio::sync::{Notify, oneshot};

/// The thread. Dropping it stops the thread and all its tasks.
#[derive(Debug)]
pub struct Background {
    runtime: Handle,
    stop: Arc<Notify>,
}

impl Background {
    /// One thread.
    #[cfg(any(feature = "nats", feature = "redis"))]
    pub(crate) fn start(name: &str) -> io::Result<Self> {
        Self::start_with(name, Builder::new_current_thread())
    }

    /// Builds this runtime on a new thread.
    pub fn start_with(name: &str, mut runtime: Builder) -> io::Result<Self> {
        runtime.thread_name(name).enable_all();
        let stop = Arc::new(Notify::new());
        let stopped = Arc::clone(&stop);
        let (started, handle) = oneshot::channel();
        // The runtime is built on the thread, so that it is also dropped there: tokio panics if that happens
        // in an async task.
        thread::Builder::new().name(name.to_owned()).spawn(move || {
            let runtime = match runtime.build() {
                Ok(runtime) => runtime,
                Err(error) => {
                    let _ = started.send(Err(error));
                    return;
                }
            };
            let _ = started.send(Ok(runtime.handle().clone()));
            runtime.block_on(stopped.notified());
            runtime.shutdown_background();
        })?;
        let runtime = receive(handle).ok_or_else(|| io::Error::other("the thread has ended at once"))??;
        Ok(Self { runtime, stop })
    }

    /// The runtime of the thread.
    #[cfg(feature = "nats")]
    pub(crate) fn runtime(&self) -> &Handle {
        &self.runtime
    }

    /// Awaits work whose tasks and sockets belong to this runtime.
    pub async fn inside<F: Future>(&self, work: F) -> F::Output {
        let mut work = std::pin::pin!(work);
        std::future::poll_fn(|context| {
            let _in_runtime = self.runtime.enter();
            work.as_mut().poll(context)
        })
        .await
    }

    #[cfg(any(feature = "nats", feature = "redis"))]
    pub(crate) fn spawn<F>(&self, task: F) -> tokio::task::JoinHandle<F::Output>
    where
        F: Future<Output: Send + 'static> + Send + 'static,
    {
        self.runtime.spawn(task)
    }
}

impl Drop for Background {
    fn drop(&mut self) {
        self.stop.notify_one();
    }
}

/// Blocks until the message arrives. `None` if its sender is gone.
///
/// The caller may be an async task. There, `blocking_recv` panics, and a channel of `std` could consume the
/// park token in which the executor keeps its wake-up.
fn receive<T>(message: oneshot::Receiver<T>) -> Option<T> {
    let (parker, unparker) = parking::pair();
    let waker = Waker::from(unparker);
    // A channel of tokio stays pending in a task that has used up its budget.
    let mut message = tokio::task::unconstrained(message);
    loop {
        match Pin::new(&mut message).poll(&mut Context::from_waker(&waker)) {
            Poll::Ready(received) => return received.ok(),
            Poll::Pending => parker.park(),
        }
    }
}
