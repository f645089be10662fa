//! Runs a future on a thread that may block.
//!
//! The wait does not use `thread::park`, because a thread has only one token for that. The executor of the
//! caller may keep its own wake-up there, and would hang if this wait consumed it.

use std::future::Future;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, Waker};

use crate::base::platform::EventLoop;

/// Runs a future to completion on the calling thread. The thread is parked while the future is pending.
pub(crate) fn block_on<F: Future>(future: F) -> F::Output {
    poll_until_ready(pin!(future))
}

/// The loop of [`block_on`]. It is generic only in the output, so that it is not compiled for each cached
/// function.
fn poll_until_ready<R>(future: Pin<&mut (dyn Future<Output = R> + '_)>) -> R {
    if let Some(event_loop) = EventLoop::current() {
        return event_loop.block_on(future);
    }
    let (parker, unparker) = parking::pair();
    let waker = Waker::from(unparker);
    let mut context = Context::from_waker(&waker);
    // Inside a task, the channels and locks of tokio stay pending once the task has used up its budget. Only
    // returning to the scheduler would renew it.
    let mut future = pin!(tokio::task::unconstrained(future));
    loop {
        if let Poll::Ready(output) = future.as_mut().poll(&mut context) {
            return output;
        }
        // A worker of tokio waits here, and hands its tasks to another thread. Other threads wait below.
        #[cfg(not(target_family = "wasm"))]
        if super::worker::release::until_woken(&parker) {
            continue;
        }
        parker.park();
    }
}

#[cfg(test)]
mod tests {
    use std::future::{poll_fn, ready};
    use std::sync::mpsc;
    use std::thread;

    use super::*;

    #[test]
    fn a_ready_future_does_not_wait() {
        assert_eq!(block_on(ready(42)), 42);
    }

    #[test]
    fn a_wake_from_another_thread_ends_the_wait() {
        let (send, wakers) = mpsc::channel::<Waker>();
        let waking = thread::spawn(move || wakers.into_iter().for_each(Waker::wake));
        let mut polls = 0;
        let polled = block_on(poll_fn(|context| {
            polls += 1;
            if polls == 100 {
                return Poll::Ready(polls);
            }
            send.send(context.waker().clone()).unwrap();
            Poll::Pending
        }));
        assert_eq!(polled, 100);
        drop(send);
        waking.join().unwrap();
    }

    #[test]
    fn foreign_unparks_and_parks_do_no_harm() {
        let mut polls = 0;
        block_on(poll_fn(|context| {
            polls += 1;
            match polls {
                // Woken, and other code inside the poll consumes the park token.
                1 => {
                    context.waker().wake_by_ref();
                    thread::current().unpark();
                    thread::park();
                }
                // A nested executor parks the same thread.
                2 => {
                    context.waker().wake_by_ref();
                    block_on(pending_once());
                }
                _ => return Poll::Ready(()),
            }
            Poll::Pending
        }));
        assert_eq!(polls, 3);

        thread::current().unpark();
        let mut polls = 0;
        let (send, wakers) = mpsc::channel::<Waker>();
        let waking = thread::spawn(move || wakers.into_iter().for_each(Waker::wake));
        block_on(poll_fn(|context| {
            polls += 1;
            if polls == 2 {
                return Poll::Ready(());
            }
            send.send(context.waker().clone()).unwrap();
            Poll::Pending
        }));
        assert_eq!(polls, 2, "an unpark from before the call is not a wake-up");
        drop(send);
        waking.join().unwrap();
    }

    #[tokio::test]
    async fn the_budget_of_a_task_does_not_stop_a_wait() {
        for number in 0..1000 {
            let (send, mut answer) = tokio::sync::oneshot::channel();
            send.send(number).unwrap();
            let first_poll = poll_fn(|context| Poll::Ready(std::pin::Pin::new(&mut answer).poll(context)));
            assert_eq!(block_on(first_poll), Poll::Ready(Ok(number)));
        }
    }

    /// Pending once.
    async fn pending_once() {
        let mut polled = false;
        poll_fn(|context| {
            if polled {
                return Poll::Ready(());
            }
            polled = true;
            context.waker().wake_by_ref();
            Poll::Pending
        })
        .await;
    }
}
