//! What a call knows about the code around it.
//!
//! | file | contains |
//! |---|---|
//! | `frame.rs` | the frame: what a cached call knows about the code around it |
//! | `task_scope.rs` | the scope of the current task: which `Runtime` its annotated functions use |
//! | `context_hook.rs` | the user's own context, such as a task-local, on its way into a background load |
//! | `audit_scope.rs` | the calls inside one check of the audit |

pub(super) mod audit_scope;
pub(super) mod context_hook;
pub(crate) mod frame;
pub(super) mod task_scope;
