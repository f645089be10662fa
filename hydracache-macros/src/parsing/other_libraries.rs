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
        "ttl_secs" | "time" => "write `ttl = \"60s\"`",
        "sync_writes" => {
            "remove it, because callers share a load by default; if a slow load must never run twice, write `hedge = false`"
        }
        "ttl_millis" => "write `ttl = \"250ms\"`",
        "refresh" | "time_refresh" => "write `idle = \"60s\"` instead of the time to live",
        "expires" => "write `ttl = |value| value.expires_in`",
        "convert" => "write the key itself into `key`, instead of its type: `key = \"{tenant}:{id}\"`",
        "max_size" | "size" | "Capacity" => "write `max_capacity = 100`",
        "unbound" => "write `max_capacity = \"unlimited\"`",
        "ty" | "type" | "create" => {
            "remove it, and state the size and the lifespan of the store, as in `max_capacity = 100, ttl = \"60s\"`"
        }
        "result" => "remove it; only `Ok` is cached, unless you write `errors = \"5s\"`",
        "cache_err" => "write `errors = \"5s\"`",
        "option" => "write `none = \"skip\"`",
        "cache_none" => "write `none = \"cache\"`, or `none = \"skip\"` for `false`",
        "result_fallback" => {
            "write `stale_on_error = \"1h\"`; if an error can be an answer such as \"not allowed\", also add `stale_if`"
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
        "cache_prefix_block" => "write `name = \"users.get\"`",
        "key_segments" => "write `key = \"user:{id}\"`",
        "tag_segments" => "write `tags = [\"users\", \"user:{id}\"]`",
        "map_error" => "remove it; if the second tier fails, the function runs",
        "TimeToLive" => "write `ttl = Duration::from_secs(60)` or `ttl = \"60s\"`",
        "Ignore" => "list all such arguments in one `skip(db, trace)`",
        "SharedCache" => "remove it; all threads share the cache",
        "CustomHasher" | "HasherInit" => "remove it; there is no hasher to choose",
        _ => return None,
    })
}
