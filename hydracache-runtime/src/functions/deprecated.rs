//! Names and traits of earlier releases.

use std::panic::{RefUnwindSafe, UnwindSafe};

use crate::functions::descriptors::call_site::CallSite;
use crate::invalidation::receipt::WriteReceipt;

/// The former name of [`WriteReceipt`].
#[deprecated(note = "use `WriteReceipt`")]
pub type Applied<T = ()> = WriteReceipt<T>;

// A descriptor refers to its cache, which has neither trait. Its public methods read only facts that never
// change.
impl UnwindSafe for CallSite {}
impl RefUnwindSafe for CallSite {}
