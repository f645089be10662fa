//! The user's own context, such as a task-local, on its way into a background load.

use std::fmt;

use crate::base::sync::Arc;

/// Runs its argument in a context that was captured before.
type Enter = Box<dyn Fn(&mut dyn FnMut()) + Send>;

/// See [`LocalBuilder::carry_context`](crate::LocalBuilder::carry_context).
#[derive(Clone)]
pub(crate) struct ContextHook(Arc<dyn Fn() -> Option<Enter> + Send + Sync>);

impl ContextHook {
    pub(crate) fn new<C: Send + 'static>(
        capture: impl Fn() -> Option<C> + Send + Sync + 'static,
        enter: impl Fn(&C, &mut dyn FnMut()) + Send + Sync + 'static,
    ) -> Self {
        let enter = Arc::new(enter);
        Self(Arc::new(move || {
            let context = capture()?;
            let enter = Arc::clone(&enter);
            Some(Box::new(move |work| enter(&context, work)))
        }))
    }
}

impl fmt::Debug for ContextHook {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ContextHook")
    }
}

/// What the hooks of a cache have captured.
#[derive(Default)]
pub(crate) struct CarriedContext(Vec<Enter>);

impl CarriedContext {
    /// Runs each hook in the caller, and keeps the contexts of those that have one.
    pub(crate) fn capture(hooks: &[ContextHook]) -> Self {
        Self(hooks.iter().filter_map(|hook| (hook.0)()).collect())
    }

    /// Runs `work` in the context. `None` if a hook has not called it.
    pub(crate) fn enter<R>(&self, work: impl FnOnce() -> R) -> Option<R> {
        // Each context takes a closure, so they are entered by recursion, the first one outermost.
        fn enter_all(all: &[Enter], work: &mut dyn FnMut()) {
            match all {
                [] => work(),
                [first, rest @ ..] => first(&mut || enter_all(rest, work)),
            }
        }
        let mut work = Some(work);
        let mut result = None;
        enter_all(&self.0, &mut || {
            // A hook of the user may call this closure twice, or never. The work runs at most once.
            if let Some(work) = work.take() {
                result = Some(work());
            }
        });
        result
    }
}
