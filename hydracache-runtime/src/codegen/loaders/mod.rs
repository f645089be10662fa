//! What generated code calls for a function with `loader`.
//!
//! | file | contains |
//! |---|---|
//! | `at_owner.rs` | sends a call to the owner of its key |
//! | `sent_arguments.rs` | its arguments as bytes |
//! | `named_loader.rs` | runs a call by name, and writes the value as bytes |
//! | `off.rs` | replaces this module without the `sharing` feature |

mod at_owner;
mod named_loader;
mod sent_arguments;

pub use self::named_loader::{begin_blocking_load, begin_load, provided_instance};
pub use self::sent_arguments::{ArgumentsToSend, SentArguments};
pub use crate::functions::loaders::loader::{Loader, Loading, Need};

/// Selects how the error of a loader is told to its caller. See [`probes`](super::probes).
pub mod loader_probes {
    pub use super::named_loader::{TellNothing as _, TellSource as _, TellText as _};
}

/// Expands to the tokens in the first braces with the `sharing` feature, and else to those in the second. An
/// attribute cannot see the features of this crate.
#[doc(hidden)]
#[macro_export]
macro_rules! __if_sharing {
    ({ $($with:tt)* } { $($without:tt)* }) => { $($with)* };
}
