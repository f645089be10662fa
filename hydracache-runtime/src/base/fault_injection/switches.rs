//! The switches of planted bugs, for all crates of HydraCache.

/// Declares `PlantedBug`, `plant` and `planted`. The feature `planted-bugs` is that of the calling crate.
#[doc(hidden)]
#[macro_export]
macro_rules! __planted_bugs {
    ($(#[$about:meta])* for the $scope:ident: $($(#[$rule:meta])* $bug:ident,)*) => {
        $(#[$about])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum PlantedBug { $($(#[$rule])* $bug,)* }

        impl PlantedBug {
            /// All bugs.
            pub const ALL: [Self; [$(stringify!($bug)),*].len()] = [$(Self::$bug),*];
        }

        /// Whether `bug` is switched on.
        #[inline]
        #[allow(unreachable_pub, reason = "only the simulator of the cluster asks from outside")]
        pub fn planted(bug: PlantedBug) -> bool {
            cfg!(feature = "planted-bugs")
                && switches(bug, |on, bit| on.load(::std::sync::atomic::Ordering::Relaxed) & bit) != 0
        }

        #[doc = concat!("Switches `bug` on for this ", stringify!($scope), " until the guard is dropped.")]
        #[cfg(feature = "planted-bugs")]
        pub fn plant(bug: PlantedBug) -> Planted {
            switches(bug, |on, bit| on.fetch_or(bit, ::std::sync::atomic::Ordering::SeqCst));
            Planted(bug)
        }

        /// Keeps a [`PlantedBug`] switched on.
        #[cfg(feature = "planted-bugs")]
        #[derive(Debug)]
        #[must_use = "dropping the guard switches the bug off"]
        pub struct Planted(PlantedBug);

        #[cfg(feature = "planted-bugs")]
        impl Drop for Planted {
            fn drop(&mut self) {
                switches(self.0, |on, bit| on.fetch_and(!bit, ::std::sync::atomic::Ordering::SeqCst));
            }
        }

        /// Calls `work` with the switches of the process or of this thread that have `bug`, and with its bit.
        fn switches(bug: PlantedBug, work: impl FnOnce(&::std::sync::atomic::AtomicU64, u64) -> u64) -> u64 {
            use ::std::sync::atomic::AtomicU64;
            const WORDS: usize = PlantedBug::ALL.len().div_ceil(64);
            static OF_PROCESS: [AtomicU64; WORDS] = [const { AtomicU64::new(0) }; WORDS];
            thread_local!(static OF_THREAD: [AtomicU64; WORDS] = const { [const { AtomicU64::new(0) }; WORDS] });
            const IS_OF_THREAD: bool = matches!(stringify!($scope).as_bytes(), b"thread");
            let work = |all: &[AtomicU64; WORDS]| work(&all[bug as usize / 64], 1 << (bug as usize % 64));
            if IS_OF_THREAD { OF_THREAD.with(work) } else { work(&OF_PROCESS) }
        }
    };
}
