//! The timer thread, which all caches of the process share: panics of wakers, and busy or blocked runtimes.

use std::future::poll_fn;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, mpsc};
use std::task::{Poll, Wake, Waker};
use std::time::Duration;

use hydracache_runtime::Alarm;

use crate::support::seconds;

/// A waker that reports each wake-up and then panics if requested.
struct ReportingWaker {
    woken: mpsc::Sender<&'static str>,
    name: &'static str,
    panics: bool,
}

impl Wake for ReportingWaker {
    fn wake(self: Arc<Self>) {
        self.woken.send(self.name).unwrap();
        assert!(!self.panics, "this waker always panics");
    }
}

#[test]
fn a_panicking_waker_does_not_stop_the_timer_thread() {
    let (woken, wakes) = mpsc::channel();
    let waker = |name, panics| Waker::from(Arc::new(ReportingWaker { woken: woken.clone(), name, panics }));
    for _ in 0..3 {
        let _bad = Alarm::after(Duration::from_millis(1), waker("bad", true));
        assert_eq!(wakes.recv_timeout(seconds(20)), Ok("bad"));
        let _good = Alarm::after(Duration::from_millis(1), waker("good", false));
        assert_eq!(wakes.recv_timeout(seconds(20)), Ok("good"), "the timer thread has stopped");
    }
}

#[test]
fn a_panicking_waker_does_not_prevent_other_wake_ups() {
    let (woken, wakes) = mpsc::channel();
    let waker = |name, panics| Waker::from(Arc::new(ReportingWaker { woken: woken.clone(), name, panics }));
    let _alarms = [("bad", true), ("good", false), ("bad", true), ("good", false)]
        .map(|(name, panics)| Alarm::after(Duration::ZERO, waker(name, panics)));
    for _ in 0..4 {
        wakes.recv_timeout(seconds(20)).expect("every other task is woken");
    }
}

/// Sets an alarm, and returns it with the channel on which it reports.
fn reporting_alarm(delay: Duration) -> (Alarm, mpsc::Receiver<&'static str>) {
    let (woken, wakes) = mpsc::channel();
    let waker = Waker::from(Arc::new(ReportingWaker { woken, name: "alarm", panics: false }));
    (Alarm::after(delay, waker), wakes)
}

#[tokio::test]
async fn the_alarms_of_many_tasks_do_not_queue_up_in_a_busy_runtime() {
    const TASKS: usize = 200;
    const DELAY: Duration = Duration::from_millis(100);
    let waiting = Arc::new(AtomicUsize::new(0));
    let woken = Arc::new(AtomicUsize::new(0));
    for _ in 0..TASKS {
        let waiting = Arc::clone(&waiting);
        let woken = Arc::clone(&woken);
        let mut alarm = None;
        tokio::spawn(poll_fn(move |context| {
            if alarm.is_some() {
                woken.fetch_add(1, Ordering::Relaxed);
                return Poll::Ready(());
            }
            alarm = Some(Alarm::after(DELAY, context.waker().clone()));
            waiting.fetch_add(1, Ordering::Relaxed);
            Poll::Pending
        }));
    }
    // This task is always ready, and counts its polls from the moment when all alarms are due.
    let mut polls = 0;
    let busy = tokio::spawn(poll_fn(move |context| {
        assert_eq!(waiting.load(Ordering::Relaxed), TASKS, "tasks start in their order");
        if polls == 0 {
            let last = std::thread::spawn(|| reporting_alarm(DELAY)).join().unwrap();
            last.1.recv_timeout(seconds(20)).unwrap();
        }
        polls += 1;
        context.waker().wake_by_ref();
        if woken.load(Ordering::Relaxed) == TASKS { Poll::Ready(polls) } else { Poll::Pending }
    }));
    let polls = busy.await.unwrap();
    assert!(polls < TASKS, "the last task was woken after {polls} polls");
}

#[tokio::test]
async fn an_alarm_fires_while_another_task_blocks_its_runtime() {
    let set = || tokio::spawn(async { reporting_alarm(Duration::from_millis(100)) });
    let (earlier, latest) = (set(), set());
    let (earlier, latest) = (earlier.await.unwrap(), latest.await.unwrap());
    for (_alarm, wakes) in [earlier, latest] {
        assert_eq!(wakes.recv_timeout(seconds(20)), Ok("alarm"));
    }
}

#[test]
fn an_alarm_outlives_the_runtime_of_its_task() {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    let set =
        || runtime.block_on(runtime.spawn(async { reporting_alarm(Duration::from_millis(100)) })).unwrap();
    let alarms = [set(), set()];
    drop(runtime);
    for (_alarm, wakes) in alarms {
        assert_eq!(wakes.recv_timeout(seconds(20)), Ok("alarm"));
    }
}

#[test]
fn an_alarm_is_delivered_by_the_runtime_of_its_task() {
    let [own, other] = [(); 2].map(|()| tokio::runtime::Builder::new_current_thread().build().unwrap());
    let set_for_ever = || async { reporting_alarm(seconds(3_600)) };
    let mut alarm = None;
    let waiter = own.spawn(poll_fn(move |context| {
        if alarm.is_some() {
            return Poll::Ready(());
        }
        alarm = Some(Alarm::after(Duration::from_millis(100), context.waker().clone()));
        Poll::Pending
    }));
    let _later = [&own, &other].map(|runtime| runtime.block_on(runtime.spawn(set_for_ever())).unwrap());
    own.block_on(waiter).unwrap();
    assert_eq!(other.metrics().num_alive_tasks(), 0);
}
