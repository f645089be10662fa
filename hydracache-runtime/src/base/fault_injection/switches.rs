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
                && switches(|on| on.load(::std::sync::atomic::Ordering::Relaxed)) & 1 << bug as u64 != 0
        }

        #[doc = concat!("Switches `bug` on for this ", stringify!($scope), " until the guard is dropped.")]
        #[cfg(feature = "planted-bugs")]
        pub fn plant(bug: PlantedBug) -> Planted {
            switches(|on| on.fetch_or(1 << bug as u64, ::std::sync::atomic::Ordering::SeqCst));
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
                switches(|on| on.fetch_and(!(1 << self.0 as u64), ::std::sync::atomic::Ordering::SeqCst));
            }
        }

        /// Calls `work` with the switches of the process or of this thread: one bit for each bug.
        fn switches(work: impl FnOnce(&::std::sync::atomic::AtomicU64) -> u64) -> u64 {
            use ::std::sync::atomic::AtomicU64;
            static OF_PROCESS: AtomicU64 = AtomicU64::new(0);
            thread_local!(static OF_THREAD: AtomicU64 = const { AtomicU64::new(0) });
            const IS_OF_THREAD: bool = matches!(stringify!($scope).as_bytes(), b"thread");
            if IS_OF_THREAD { OF_THREAD.with(work) } else { work(&OF_PROCESS) }
        }
    };
}
