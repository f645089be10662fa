//! Finds the arguments that a function binds to the parameters of its queries.
//!
//! An attribute reads its placeholders before the body runs. So only an argument that cannot change counts.
//!
//! | file | job |
//! |---|---|
//! | `declared_types.rs` | what kind of id a type is |
//! | `held_values.rs` | which argument an expression or a variable holds |
//! | `conversions.rs` | the casts and methods that keep its tag |
//! | `changed_structs.rs` | the same for a struct that is changed or returned |
//! | `operands.rs` | stores that for the ORMs |
//! | `driver_parameters.rs` | how each driver takes a string and its parameters |
//! | `runs.rs` | collects the places that run each string |
//! | `result_of_write.rs` | which parts of a written row the function returns |
//! | `result_of_call.rs` | the call whose rows it returns |
//! | `return_types.rs` | whether an attribute sees a `Result` in its return type |
//! | `last_writes.rs` | the statements after whose commit nothing can fail |

mod changed_structs;
mod conversions;
mod declared_types;
mod driver_parameters;
mod held_values;
mod last_writes;
mod operands;
mod result_of_call;
mod result_of_write;
mod return_types;
mod runs;

pub(super) use self::driver_parameters::{is_future_of_sqlx, sqlx_name, start_of};
pub(super) use self::last_writes::returns_early;
pub(super) use self::result_of_call::outcome_of;
pub(super) use self::result_of_write::add_result;
pub(super) use self::return_types::{hides_result, returns_option};
pub(super) use self::runs::Runs;
