//! Steps 4 and 5 of a blocking call in a browser, whose stack cannot grow.
//!
//! The functions with large stack frames return before the loader runs, so a recursion gets deeper. That
//! costs an allocation. A browser has no other process to ask or to tell.

use super::leader::Loading;
use super::{Answer, MissRun, Stage};
use crate::engine::interfaces::loader::Loader;

impl MissRun {
    /// Runs the loader and commits its outcome. The call must have claimed its key.
    pub(super) fn load_shallowly(&mut self, loader: &mut dyn Loader) -> Answer {
        let mut load = self.boxed_load();
        load.run_blocking(loader);
        self.finish(&mut load, loader)
    }

    /// Creates the load on the heap. Not inlined, so that its stack frame is gone when the loader runs.
    #[inline(never)]
    fn boxed_load(&mut self) -> Box<Loading> {
        self.stage = Stage::Done;
        Box::new(Loading::new(self.call.leader(), true))
    }

    /// Commits the outcome. Not inlined, so that its stack frame exists only after the loader has returned.
    #[inline(never)]
    fn finish(&mut self, load: &mut Loading, loader: &mut dyn Loader) -> Answer {
        let answer = load.finish(loader);
        self.call.or_stale(answer, loader.error())
    }
}
