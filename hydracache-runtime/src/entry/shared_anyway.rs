//! The types whose values may leave their process, although they may lose a field on the way.

use std::any::type_name;

use crate::base::sync::PlainMutex;
use crate::base::type_names::path_of;

static SHARED_ANYWAY: PlainMutex<Vec<&'static str>> = PlainMutex::new(Vec::new());

/// Lets values with a `T` leave their process, although serde skips a field of `T`, or although `T` has
/// neither `PartialEq` nor `Debug` to check that. Other processes get the default of a skipped field.
///
/// Call it at start-up in each process. `T` is the type that the warning names, or the whole cached type. A
/// generic struct needs type arguments here, and is then shared with any arguments.
///
/// A library can call it without the `sharing` feature, where it has no effect.
///
/// A value that differs by `PartialEq` still stays in its process. So does one that has only `Debug`, and
/// differs by that. With both traits, `Debug` is no longer compared once this was called for the cached type,
/// or for each type in its name that is not of `std`. That also makes its stores faster.
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as value; }
/// #[derive(Clone, serde::Serialize, serde::Deserialize)]
/// struct Article {
///     markdown: String,
///     #[serde(skip)]
///     html: std::sync::OnceLock<String>,
/// }
///
/// hydracache::value::share_anyway::<Article>();
/// ```
pub fn share_anyway<T: ?Sized>() {
    let mut all = SHARED_ANYWAY.lock();
    if !all.contains(&type_name::<T>()) {
        all.push(type_name::<T>());
    }
}

/// Whether [`share_anyway`] was called for the whole cached type, or for this struct in it.
pub(super) fn is_shared_anyway(cached_type: &str, path_of_struct: &str) -> bool {
    SHARED_ANYWAY.lock().iter().any(|allowed| *allowed == cached_type || path_of(allowed) == path_of_struct)
}
