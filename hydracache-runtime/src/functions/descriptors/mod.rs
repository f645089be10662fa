//! What the attributes on functions and modules register. A descriptor is a `static` in the user's program.
//!
//! | file | contains |
//! |---|---|
//! | `call_site.rs` | the descriptor of `#[cached]` |
//! | `own_size.rs` | its `max_capacity` or `max_bytes` |
//! | `function_state.rs` | what a runtime knows of such a function |
//! | `invalidator.rs` | the descriptor of `#[invalidates]` and `#[cache_put]` |
//! | `module_defaults.rs` | the descriptor of `cached_defaults!` |
//! | `tag_template.rs` | tags as attributes state them, such as `user:{id}` |

pub(crate) mod call_site;
pub(crate) mod function_state;
pub(crate) mod invalidator;
pub(crate) mod module_defaults;
pub(super) mod own_size;
pub(crate) mod tag_template;
