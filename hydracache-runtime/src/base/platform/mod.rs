//! What differs in a browser: it has one thread that must not wait, and the clocks of `std` panic there.
//!
//! `native.rs` and `browser.rs` have the same items. Other code asks for [`EventLoop::current`], which is the
//! constant `None` outside a browser. `not_in_browser.rs` of the crate lists what does not compile there.

#[cfg(all(target_family = "wasm", target_os = "unknown"))]
mod browser;
#[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
mod native;

#[cfg(all(target_family = "wasm", target_os = "unknown"))]
use browser as this_platform;
#[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
use native as this_platform;
pub(crate) use this_platform::{
    EventLoop, Handle, Instant, MaybeSend, Sendable, now_for, sendable, variables, wall_clock,
};

/// Whether the program runs in a browser, or in another host of JavaScript such as Node.js.
pub(crate) const IN_BROWSER: bool = EventLoop::current().is_some();
