//! `unwritable_function`: the fix mode cannot edit a function, or the edit would not compile.
//!
//! `fix/places.rs` decides that.

use super::Run;
use crate::fix::Unwritable;
use crate::source::FunctionId;

/// `async fn save() -> Result<(), Box<dyn Error>>`
pub(crate) fn reason(run: &Run, function: FunctionId, why: Unwritable) -> String {
    let why = match why {
        Unwritable::FromMacro => "it comes from a macro",
        Unwritable::NoDependency => "its crate does not always depend on `hydracache`",
        Unwritable::LocalError => "its future would not be `Send`. Return `Box<dyn Error + Send + Sync>`",
        Unwritable::NamedLikeTransaction => {
            "an argument's type is named like a transaction. If it is not one, rename it or add `at = \"always\"`"
        }
        Unwritable::HasVariant => "it has a variant for another `cfg`, which needs tags too",
        Unwritable::NoList => "its `tags` are not a list",
    };
    format!("the fix mode cannot change {}: {why} [unwritable_function]", run.quoted(function))
}
