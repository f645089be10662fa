//! `wasm32-unknown-unknown`, where JavaScript provides the clocks, the timers and the tasks.

use std::cell::Cell;
use std::ffi::OsString;
use std::pin::pin;
use std::task::{Context, Poll, Waker};
use std::time::{Duration, SystemTime};

pub(crate) use send_wrapper::SendWrapper as Sendable;
use wasm_bindgen::prelude::{Closure, JsValue, wasm_bindgen};
pub(crate) use web_time::Instant;
use web_time::web::SystemTimeExt as _;

#[cfg(target_feature = "atomics")]
compile_error!(
    "HydraCache does not support threads in a browser, whose main thread must not wait for a lock; build \
     without the target feature `atomics`"
);

#[wasm_bindgen]
extern "C" {
    /// A number in a browser, and an object in Node.js.
    type Timeout;

    #[wasm_bindgen(js_name = setTimeout)]
    fn set_timeout(callback: &JsValue, milliseconds: i32) -> Timeout;

    #[wasm_bindgen(js_name = clearTimeout)]
    fn clear_timeout(timeout: &Timeout);

    /// Lets Node.js exit before the timeout.
    #[wasm_bindgen(method, catch)]
    fn unref(this: &Timeout) -> Result<(), JsValue>;

    #[wasm_bindgen(js_namespace = Date, js_name = now)]
    fn wall_milliseconds() -> f64;

    #[wasm_bindgen(js_namespace = performance, js_name = now)]
    fn awake_milliseconds() -> f64;

    #[wasm_bindgen(js_namespace = crypto, js_name = getRandomValues, catch)]
    fn fill_randomly(bytes: &mut [u8]) -> Result<(), JsValue>;

    #[wasm_bindgen(js_namespace = Math)]
    fn random() -> f64;
}

thread_local! {
    static IS_BLOCKED: Cell<bool> = const { Cell::new(false) };

    /// By how many milliseconds the wall clock was last ahead of the monotonic one, and the sum of its jumps.
    static SUSPENSIONS: Cell<(f64, f64)> = const { Cell::new((f64::INFINITY, 0.0)) };
}

pub(crate) fn wall_clock() -> SystemTime {
    web_time::SystemTime::now().to_std()
}

/// The present, by the clock that a deadline of this type follows. A test can pause that of tokio.
#[allow(clippy::extra_unused_type_parameters, reason = "a browser has one clock")]
pub(crate) fn now_for<Deadline>() -> Instant {
    Instant::now()
}

/// There are no environment variables.
pub(crate) fn variables() -> impl Iterator<Item = (OsString, OsString)> {
    std::iter::empty()
}

/// `Send`, except in a browser. A future that awaits JavaScript is not `Send`, but there is no other thread
/// that it could move to.
#[allow(unreachable_pub, reason = "it is a bound of public functions")]
pub trait MaybeSend {}

impl<T: ?Sized> MaybeSend for T {}

/// Turns what is [`MaybeSend`] into a [`Sendable`], which is `Send`.
macro_rules! sendable {
    ($value:expr) => {
        ::send_wrapper::SendWrapper::new($value)
    };
}
pub(crate) use sendable;

/// The event loop takes the place of a tokio runtime.
pub(crate) type Handle = EventLoop;

/// The event loop of JavaScript.
#[derive(Clone, Copy)]
pub(crate) struct EventLoop;

#[allow(clippy::unused_self, clippy::unnecessary_wraps, reason = "other platforms have no event loop")]
impl EventLoop {
    pub(crate) const fn current() -> Option<Self> {
        Some(Self)
    }

    /// Has the signature of `try_current` of tokio's `Handle`, and never fails.
    pub(crate) fn try_current() -> Result<Self, ()> {
        Ok(Self)
    }

    pub(crate) fn spawn(self, task: impl Future<Output = ()> + 'static) {
        wasm_bindgen_futures::spawn_local(task);
    }

    /// Calls `wake` after `delay`, or after 24 days if that is sooner. Returns what cancels it.
    pub(crate) fn alarm(self, delay: Duration, wake: impl FnOnce() + 'static) -> impl FnOnce() + Send + Sync {
        let callback = Closure::<dyn FnMut()>::once(wake);
        // The callback must live as long as JavaScript may call it, so the canceller owns it.
        let pending = Sendable::new((set_timeout(callback.as_ref(), milliseconds(delay)), callback));
        move || clear_timeout(&pending.take().0)
    }

    /// Calls `work` after `delay`. Like a thread, that does not keep a process alive.
    pub(crate) fn in_background(self, delay: Duration, work: impl FnOnce() + 'static) {
        let timeout = set_timeout(&Closure::once_into_js(work), milliseconds(delay));
        if timeout.is_object() {
            let _ = timeout.unref();
        }
    }

    /// Polls until the future is ready. No other task runs meanwhile, so it may wait only for the clock.
    pub(crate) fn block_on<F: Future>(self, future: F) -> F::Output {
        let mut future = pin!(future);
        let was_blocked = IS_BLOCKED.replace(true);
        loop {
            if let Poll::Ready(output) = future.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
                IS_BLOCKED.set(was_blocked);
                return output;
            }
        }
    }

    /// Whether the caller is inside [`block_on`](Self::block_on).
    pub(crate) fn is_blocked(self) -> bool {
        IS_BLOCKED.get()
    }

    /// The time of all suspensions so far. Only the wall clock continues during one, so setting that forward
    /// counts too. Setting it back has no effect.
    ///
    /// It is measured at each call, because a page that resumes may read its values before any timer fires.
    pub(crate) fn seconds_suspended(self) -> u64 {
        /// In milliseconds. Smaller differences are rounding, or a pause between the two readings.
        const SHORTEST: f64 = 1_000.0;
        let (before, sum) = SUSPENSIONS.get();
        let ahead = wall_milliseconds() - awake_milliseconds();
        let sum = if ahead - before > SHORTEST { sum + ahead - before } else { sum };
        SUSPENSIONS.set((ahead, sum));
        Duration::from_secs_f64((sum / 1_000.0).round()).as_secs()
    }

    /// Random bits. The `RandomState` of `std` has none here.
    pub(crate) fn secret(self) -> u128 {
        let mut bytes = [0; 16];
        if fill_randomly(&mut bytes).is_err() {
            // Node.js 18 has no global `crypto`.
            bytes.fill_with(|| random().to_le_bytes()[4]);
        }
        u128::from_le_bytes(bytes)
    }
}

/// Rounds up. A timeout beyond `i32::MAX` would fire at once.
fn milliseconds(delay: Duration) -> i32 {
    delay.as_nanos().div_ceil(1_000_000).try_into().unwrap_or(i32::MAX)
}
