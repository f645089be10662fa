//! Background refreshes: how they begin, at once or after a wait for their permit.

use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::slice;
use std::time::Duration;

use futures_util::future::BoxFuture;

use super::background::{Background, Lender, Orphan, Work};
use super::leader::Loading;
use super::loader_frame::LoaderFrame;
use super::request::has_its_key;
use super::{Call, Leader};
use crate::base::platform::{EventLoop, sendable};
use crate::base::secrets::masked;
use crate::base::sync::{Arc, Handle, PlainMutex, block_on, start_thread};
use crate::engine::interfaces::loader::Body;
use crate::engine::{Engine, Frame, Function, Refreshing, TaskScope};
use crate::entry::Entry;

/// A background refresh that has not begun, and the entry that callers get meanwhile.
pub(crate) struct Refresh {
    pub(crate) call: Call,
    pub(crate) entry: Arc<Entry>,
}

#[allow(clippy::boxed_local, reason = "the caller is compiled for each function, and moves only a pointer")]
impl Refresh {
    /// Prepares the refresh for the tokio runtime of the caller, and creates the future of its loader. `None`
    /// without such a runtime, if the budget allows no refresh, or if the key is being loaded.
    pub(super) fn begin(self: Box<Self>, body: &mut dyn Body) -> Option<Box<Orphan>> {
        if Handle::try_current().is_err() {
            return None;
        }
        let Self { mut call, entry } = *self;
        let refreshing = call.claim.extra_loads().ask_to_refresh(slice::from_ref(&entry))?;
        let begin = || {
            let (background, work) = if refreshing.must_wait() {
                // A refresh in the queue has no claim, so that no miss waits for it.
                call.start_without_claim(body);
                (Background::new(&call.claim.engine), Work::Late(Box::new(call), refreshing))
            } else {
                call.extras.get_or_insert_default().refreshing = Some(refreshing);
                let leader = call.refresh_leader(entry, None)?;
                let mut load = Box::new(Loading::new(leader, false));
                load.start(body);
                (Background::of(load.leader()), Work::Begun(load))
            };
            // The budget limits refreshes, so they need no permit for a detached load.
            let task = background.adopt(&[])?;
            Some(Box::new(Orphan { work, task }))
        };
        // The refresh is not part of a loader or a write around the caller. The caller already has its value,
        // so a panic of the loader fails only the refresh.
        Frame::EMPTY
            .in_scope(TaskScope::current())
            .enter(|| catch_unwind(AssertUnwindSafe(begin)).unwrap_or(None))
    }

    /// Runs the refresh on a thread that may block, unless the budget allows none or the key is being loaded.
    pub(super) fn spawn_blocking(self: Box<Self>, lender: Box<dyn Lender>) {
        let Self { call, entry } = *self;
        let mut lender = sendable!(lender);
        let Some(refreshing) = call.claim.extra_loads().ask_to_refresh(slice::from_ref(&entry)) else {
            return;
        };
        // The load begins on its own thread. If it began here, other callers would join a load that may wait
        // for a free thread.
        spawn_blocking_refresh(&Arc::clone(&call.claim.engine), refreshing, move |refreshing| {
            if let Some(leader) = call.lead_late(refreshing) {
                let mut load = Loading::new(leader, true);
                lender.lend(&mut |loader| drop(block_on(poll_fn(|context| load.poll(loader, context)))));
            }
        });
    }
}

impl Call {
    /// Whether the closure of the loader does nothing but create its future.
    fn is_lazy(&self) -> bool {
        self.request.function.is_some_and(Function::is_lazy)
    }

    /// Creates the future of the loader for a refresh that must wait. The closure cannot wait in a queue,
    /// because it may borrow.
    fn start_without_claim(&self, body: &mut dyn Body) {
        // The closure itself may call cached functions, on which the new value then depends.
        let tracks_closure = !self.is_lazy() && !self.claim.options.settings.independent;
        let reads = if tracks_closure { Some(self.claim.reads()) } else { None };
        LoaderFrame::new(Frame::current().tracking_in(reads)).call(|| body.start());
    }

    /// Begins a refresh in its own task or thread. `None` if its entry was invalidated or replaced meanwhile,
    /// or if the call would have another key here.
    pub(super) fn lead_late(mut self, refreshing: Refreshing) -> Option<Leader> {
        let entry = refreshing.entries().next()?;
        let extras = self.extras.get_or_insert_default();
        extras.refreshing = Some(refreshing);
        if let Some(same_key) = &extras.same_key
            && !has_its_key(same_key, &self.claim)
        {
            return None;
        }
        // The closure may have read the source before the wait. A valid entry proves that its key and its
        // tags were not invalidated since, but the new value may have other tags.
        let needs_first_stamp = self.request.value_hook.is_some() && !self.is_lazy();
        let stamp =
            if needs_first_stamp { self.claim.read_stamp.stamp } else { self.claim.engine.validity.seq() };
        self.refresh_leader(entry, Some(stamp))
    }
}

/// Runs a refresh in the tokio runtime of the caller, if there is one.
pub(crate) fn spawn_refresh(
    engine: &Engine,
    refreshing: Refreshing,
    refresh: impl FnOnce(Refreshing) -> BoxFuture<'static, ()> + Send + 'static,
) {
    if let Some(task) = Background::new(engine).adopt(&[]) {
        refreshing.when_permitted(Box::new(|refreshing| task.spawn(refresh(refreshing))));
    }
}

/// Runs a refresh on a thread that may block: one of tokio's, or a new one. A browser runs it after its
/// current task.
pub(crate) fn spawn_blocking_refresh(
    engine: &Engine,
    refreshing: Refreshing,
    refresh: impl FnOnce(Refreshing) + Send + 'static,
) {
    // Both are taken from the caller now, because the permit may arrive later, on any thread.
    let background = Background::new(engine);
    let runtime = tokio::runtime::Handle::try_current().ok();
    refreshing.when_permitted(Box::new(move |refreshing| {
        // A runtime that has shut down drops the closure under a lock, where the permit must not start the
        // next refresh. So this function holds the permit too.
        let held = Arc::new(PlainMutex::new(Some(refreshing)));
        let shared = Arc::clone(&held);
        let run = move || {
            let refreshing = shared.lock().take();
            background.enter(|| refreshing.map(refresh));
        };
        if let Some(event_loop) = EventLoop::current() {
            event_loop.in_background(Duration::ZERO, run);
        } else if let Some(runtime) = runtime {
            runtime.spawn_blocking(run);
        } else if let Err(error) = start_thread("hydracache-refresh", run) {
            tracing::warn!(error = %masked(&error), "a value could not be refreshed");
        }
    }));
}
