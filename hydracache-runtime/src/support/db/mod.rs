//! The interface for `hydracache-db`. Not part of the public API: it may change in any release.
//!
//! | file | contains |
//! |---|---|
//! | `reads.rs` | reads of query results, and the loads behind them |
//! | `writes.rs` | the invalidations of this process |
//! | `followers.rs` | what the follower of an outbox or a feed does to a cache |
//! | `tags.rs` | the tags and the entities of queries |
//! | `caches.rs` | the identity of a cache and of its process, and what is kept with a cache |

mod caches;
mod followers;
mod reads;
mod tags;
mod writes;

pub use self::caches::*;
pub use self::followers::*;
pub use self::reads::*;
pub use self::tags::*;
pub use self::writes::*;
pub use crate::base::error::unescaped;
pub use crate::base::secrets::masked;
pub use crate::cache::bulk::PerEntryOptions;
pub use crate::cache::commit_list::CommitItem;
pub use crate::cache::key_ops::{Accepts, LoadRequest as Request, ReadThrough};
pub use crate::cache::open_transactions::OpenTransaction;
pub use crate::engine::instead_of_long;
pub use crate::entry::content::AnyValue;
pub use crate::entry::type_info::value_as;
pub use crate::entry::validity::ReadStamp;
pub use crate::functions::entity::in_types::TypeEntities;
pub use crate::functions::entity::in_values::has_tag_of_row;
pub use crate::functions::entity::shown::{Shown, shown};
pub use crate::functions::entity::tags_of_id;
pub use crate::functions::feeds::feed_checks::FeedCheck;
pub use crate::functions::feeds::feed_gaps::ReportedTag;
pub use crate::functions::feeds::uncached::Uncached;
pub use crate::functions::runtime::process_caches::is_caching_enabled;
pub use crate::key::EntityId;
pub use crate::key::tag::entities::{collection_of_any_row, list_for_other_writers, lists_of_row};
pub use crate::key::tag::starts::start_of_wildcard;
pub use crate::key::zones::{before_query_marks, query_mark};
pub use crate::key::{KeyBuf, STORED_KEY_BYTES};
pub use crate::lease::ReaderLease;
pub use crate::load::Bypass;
pub use crate::load::bulk::spelling::Spellings;
pub use crate::load::value_hook::{EntryOverrides, ValueHook};
pub use crate::problem::{Problem, ProblemKind, Problems, report};
pub use crate::sharing::tier_protocol::{Checkpoint, TierPause, Turn};

/// Whether this is Diesel's backend for MySQL or MariaDB. The name decides, because each type needs a feature
/// of Diesel, and `Mariadb` exists only since 2.4.
pub fn is_mysql_backend<Backend>() -> bool {
    matches!(std::any::type_name::<Backend>().rsplit("::").next(), Some("Mysql" | "Mariadb"))
}
