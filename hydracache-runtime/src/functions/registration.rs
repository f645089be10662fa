//! How descriptors become known before `main` begins: each has a constructor that the system calls.
//!
//! On Linux, macOS and Windows that constructor is ours. The one of `inventory` 0.3.26 and later names a system
//! that Rust does not know before 1.97, so the compiler warns at each annotated item, and only the root of the
//! user's crate could allow that. All other targets use `inventory`, which knows their linkers.

use std::any::Any;
use std::ptr;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Registers a descriptor, which is a constant expression.
///
/// The attribute `link_section` is sound here: these sections are arrays of pointers to C functions, and the
/// static is one such pointer. The function may run before `main`, because it uses only statics with constant
/// initial values, allocates nothing and cannot panic.
#[cfg(any(target_os = "linux", target_os = "macos", windows))]
#[doc(hidden)]
#[macro_export]
macro_rules! __register {
    ($descriptor:expr) => {
        const _: () = {
            static __REGISTRATION: $crate::codegen::Registration =
                $crate::codegen::Registration::new(&$descriptor);

            extern "C" fn __construct() {
                __REGISTRATION.insert();
            }

            #[used]
            #[cfg_attr(target_os = "linux", unsafe(link_section = ".init_array"))]
            #[cfg_attr(target_os = "macos", unsafe(link_section = "__DATA,__mod_init_func,mod_init_funcs"))]
            #[cfg_attr(windows, unsafe(link_section = ".CRT$XCU"))]
            static __CONSTRUCTOR: extern "C" fn() = __construct;
        };
    };
}

/// Registers a descriptor, which is a constant expression.
#[cfg(not(any(target_os = "linux", target_os = "macos", windows)))]
#[doc(hidden)]
#[macro_export]
macro_rules! __register {
    ($descriptor:expr) => {
        $crate::codegen::inventory::submit! { $descriptor }
    };
}

/// The place of one descriptor in a binary tree of all of them.
///
/// A list would need `unsafe`, a lock that a `fork` could leave locked, or a walk to its end for each insert.
#[doc(hidden)]
#[derive(Debug)]
pub struct Registration {
    descriptor: &'static (dyn Any + Send + Sync),
    children: [Link; 2],
}

type Link = OnceLock<&'static Registration>;

static ROOT: Link = OnceLock::new();

static COUNT: AtomicUsize = AtomicUsize::new(0);

impl Registration {
    pub const fn new(descriptor: &'static (dyn Any + Send + Sync)) -> Self {
        Self { descriptor, children: [OnceLock::new(), OnceLock::new()] }
    }

    /// Takes the first free link on a path. The bits of a counter choose the path, so the tree stays balanced.
    pub fn insert(&'static self) {
        let (mut link, mut path) = (&ROOT, COUNT.fetch_add(1, Ordering::Relaxed));
        loop {
            let occupant = *link.get_or_init(|| self);
            if ptr::eq(occupant, self) {
                return;
            }
            (link, path) = (&occupant.children[path % 2], path / 2);
        }
    }
}

/// All registered descriptors of one type, in no particular order.
pub(super) fn descriptors<T: inventory::Collect>() -> Vec<&'static T> {
    let mut found: Vec<&'static T> = inventory::iter::<T>.into_iter().collect();
    let mut pending = Vec::from_iter(ROOT.get());
    while let Some(registration) = pending.pop() {
        found.extend(<dyn Any>::downcast_ref::<T>(registration.descriptor));
        pending.extend(registration.children.iter().filter_map(OnceLock::get));
    }
    found
}

#[cfg(test)]
mod tests {
    use std::thread;

    use super::*;

    struct Numbered(usize);

    inventory::collect!(Numbered);

    inventory::submit!(Numbered(0));

    /// Libraries can be loaded by several threads at once.
    #[test]
    fn each_descriptor_is_found_once() {
        let register = |number| {
            let descriptor = Box::leak(Box::new(Numbered(number)));
            Box::leak(Box::new(Registration::new(descriptor))).insert();
        };
        thread::scope(|scope| {
            scope.spawn(|| (1..500).for_each(register));
            (500..1000).for_each(register);
        });
        let mut numbers: Vec<_> = descriptors::<Numbered>().iter().map(|numbered| numbered.0).collect();
        numbers.sort_unstable();
        assert_eq!(numbers, Vec::from_iter(0..1000));
    }
}
