//! A recursion stays within the stack of its thread, also if that is a part of a larger mapping. glibc 2.42
//! lays out neighbouring stacks like that.

use std::ffi::c_void;
use std::mem::MaybeUninit;
use std::ptr;

use hydracache::{HydraCache, cached};

const LEVELS: usize = 1_000;

#[cached]
fn depth(left: usize) -> usize {
    left.checked_sub(1).map_or(0, |left| depth(left) + 1)
}

extern "C" fn recurse(_: *mut c_void) -> *mut c_void {
    ptr::without_provenance_mut(super::runtime(HydraCache::local()).sync_scope(|| depth(LEVELS)))
}

/// Runs the recursion on a thread whose stack is the last `size` bytes of `memory`.
#[allow(unsafe_code, reason = "`std` cannot start a thread on a given stack")]
fn recurse_at_end_of(memory: &mut [u128], size: usize) -> usize {
    let stack = memory.as_mut_ptr_range().end.wrapping_byte_sub(size).cast();
    let (mut attributes, mut thread, mut result) =
        (MaybeUninit::uninit(), MaybeUninit::uninit(), ptr::null_mut());
    assert!(size <= size_of_val(memory));
    // SAFETY: The stack lies in `memory`, which is borrowed until the thread is joined. The attributes and
    // the id are used only after the call that initialises them has succeeded.
    unsafe {
        assert_eq!(libc::pthread_attr_init(attributes.as_mut_ptr()), 0);
        assert_eq!(libc::pthread_attr_setstack(attributes.as_mut_ptr(), stack, size), 0);
        assert_eq!(
            libc::pthread_create(thread.as_mut_ptr(), attributes.as_ptr(), recurse, ptr::null_mut()),
            0
        );
        assert_eq!(libc::pthread_join(thread.assume_init(), &raw mut result), 0);
        libc::pthread_attr_destroy(attributes.as_mut_ptr());
    }
    result.addr()
}

#[test]
fn a_deep_recursion_leaves_the_neighbouring_stacks_alone() {
    for size in [256 << 10, 2 << 20] {
        let mut memory = vec![0_u128; 2 << 20];
        assert_eq!(recurse_at_end_of(&mut memory, size), LEVELS);
        let untouched = memory.iter().take_while(|word| **word == 0).count();
        let used = size_of_val(&memory[untouched..]);
        assert!(used <= size, "{used} bytes of a stack of {size}");
    }
}
