//! What the attributes on functions and modules register. A descriptor is a `static` in the user's program.
//!
//! | file | contains |
//! |---|---|
//! | `call_site.rs` | the descriptor of `#[cached]` |
//! | `promises.rs` | its `only`, and the entities of its type |
//! | `options.rs` | the values of its options |
//! | `own_size.rs` | its `max_capacity` or `max_bytes` |
//! | `function_state.rs` | what a runtime knows of such a function |
//! | `invalidator.rs` | the descriptor of `#[invalidates]` and `#[cache_put]` |
//! | `module_defaults.rs` | the descriptor of `cached_defaults!` |
//! | `tag_template.rs` | templates such as `user:{id}`, and whether two can give the same tag |
//! | `declared_tag.rs` | a tag of an attribute: a template, or code that computes tags |

pub(crate) mod call_site;
pub(crate) mod declared_tag;
pub(crate) mod function_state;
pub(crate) mod invalidator;
pub(crate) mod module_defaults;
pub(crate) mod options;
pub(super) mod own_size;
mod promises;
pub(crate) mod tag_template;
