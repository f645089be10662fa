//! [`Recycled`]: the box of a [`MissRun`], which the next miss of its thread uses again.

use std::cell::Cell;
use std::mem::MaybeUninit;
use std::ops::{Deref, DerefMut};

use super::MissRun;

thread_local! {
    static SPARE: Cell<Option<Box<MaybeUninit<MissRun>>>> = const { Cell::new(None) };
}

pub(super) struct Recycled(Option<Box<MissRun>>);

impl Recycled {
    /// `run` is a closure, so that its result is built in the box.
    #[inline]
    pub(super) fn new(run: impl FnOnce() -> MissRun) -> Self {
        // `try_with` fails while the thread ends.
        let room = SPARE.try_with(Cell::take).ok().flatten().unwrap_or_else(Box::new_uninit);
        Self(Some(Box::write(room, run())))
    }
}

const UNTIL_DROP: &str = "it is taken only by `drop`";

impl Deref for Recycled {
    type Target = MissRun;

    #[inline]
    fn deref(&self) -> &MissRun {
        self.0.as_ref().expect(UNTIL_DROP)
    }
}

impl DerefMut for Recycled {
    #[inline]
    fn deref_mut(&mut self) -> &mut MissRun {
        self.0.as_mut().expect(UNTIL_DROP)
    }
}

impl Drop for Recycled {
    #[inline]
    fn drop(&mut self) {
        let Some((_run, room)) = self.0.take().map(Box::take) else { return };
        let _ = SPARE.try_with(|spare| spare.set(Some(room)));
    }
}
