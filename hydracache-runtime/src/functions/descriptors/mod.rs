//! What the attributes on functions and modules register. A descriptor is a `static` in the user's program.
//!
//! | file | contains |
//! |---|---|
//! | `call_site.rs` | the descriptor of `#[cached]` |
//! | `own_size.rs` | its `max_capacity` or `max_bytes` |
//! | `loader.rs` | the descriptor of a `#[cached]` function with `loader` |
//! | `invalidator.rs` | the descriptor of `#[invalidates]` and `#[cache_put]` |
//! | `module_defaults.rs` | the descriptor of `cached_defaults!` |
//! | `tag_template.rs` | tags as attributes state them, such as `user:{id}` |
//! | `source_location.rs` | the file and line of a descriptor |

pub(crate) mod call_site;
pub(crate) mod invalidator;
pub(crate) mod loader;
pub(crate) mod module_defaults;
pub(super) mod own_size;
pub(super) mod source_location;
pub(crate) mod tag_template;
