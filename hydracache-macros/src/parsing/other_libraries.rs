//! The options of other libraries, for errors that name ours.

/// Other names of our options.
pub(super) const SYNONYMS: [(&str, &str); 7] = [
    ("time", "ttl"),
    ("expire", "ttl"),
    ("expires", "ttl"),
    ("expire_after", "ttl"),
    ("time_to_live", "ttl"),
    ("time_to_idle", "idle"),
    ("condition", "when"),
];

/// What to write in `#[cached]` instead of an option of another library, where a new name is not enough.
pub(super) fn instead_of(option: &str) -> Option<&'static str> {
    Some(match option {
        "ttl_secs" | "time" => "write your seconds into `ttl`, as a string that ends in `s`",
        "sync_writes" => {
            "remove it, because callers share a load by default; for `false`, write `single_flight = false`; a body \
             can still run twice, so for a one-time token see `hydracache::manual::reference::recipes`"
        }
        "ttl_millis" => "write your milliseconds into `ttl`, as a string that ends in `ms`",
        "refresh" | "time_refresh" => "remove it; for `true`, move your time to live from `ttl` to `idle`",
        "expires" => "write `ttl = |value| value.expires_in`",
        "convert" => "write the key itself into `key`, instead of its type: `key = \"{tenant}:{id}\"`",
        "max_size" | "size" | "Capacity" => "rename it to `max_capacity`",
        "unbound" => "write `max_capacity = \"unlimited\"`",
        "ty" | "type" | "create" => {
            "remove it, and write the size of your store into `max_capacity`, and its lifespan into `ttl`"
        }
        "result" => "remove it; only `Ok` is cached, unless you give `errors` a lifetime",
        "cache_err" => "remove it; for `true`, give `errors` a lifetime",
        "option" => "write `none = \"skip\"` for `true`, or `none = \"cache\"` for `false`",
        "cache_none" => "write `none = \"cache\"`, or `none = \"skip\"` for `false`",
        "result_fallback" => {
            "remove it; for `true`, give `stale_on_error` a duration; if an error can be an answer such as \"not allowed\", also add `stale_if`"
        }
        "with_cached_flag" => "remove it, and return `hydracache::Cached<T>`",
        "force_refresh" => "remove it, and call `refresh` of the handle, as in `get_user::refresh(id)`",
        "in_impl" => "write `receiver = skip`, and put `#[hydracache::cached_impl]` on the `impl` block",
        "companions" | "companions_vis" => "remove it, or write `handle = none` for no companions",
        "sync_writes_buckets" | "sync_lock" | "unsync_reads" | "shards" => {
            "remove it; `single_flight` is the default, and there is no lock to choose"
        }
        "redis" | "disk" | "disk_dir" | "durable" => {
            "remove it, and give the cache a second tier at start-up: `HydraCache::local().tier(..)`"
        }
        "sync_to_disk_on_cache_change" | "connection_config" => {
            "remove it; a `DiskTier` writes each value before its call returns, but does not sync it"
        }
        "cache_prefix_block" => "write your prefix into `name`",
        "key_segments" => "write `key = \"user:{id}\"`",
        "tag_segments" => "write `tags = [\"users\", \"user:{id}\"]`",
        "map_error" => "remove it; if the second tier fails, the function runs",
        "TimeToLive" => "write your duration into `ttl`",
        "Ignore" => "list all such arguments in one `skip(db, trace)`",
        "SharedCache" => "remove it; all threads share the cache",
        "CustomHasher" | "HasherInit" => "remove it; there is no hasher to choose",
        _ => return None,
    })
}
