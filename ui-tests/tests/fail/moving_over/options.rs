use hydracache::cached;

#[cached(
    ttl_secs = 60,
    ttl_millis = 250,
    refresh = true,
    expires = true,
    convert = { id },
    max_size = 100,
    size = 100,
    result = true,
    cache_err = true,
    option = true,
    cache_none = true,
    result_fallback = true,
    with_cached_flag = true,
    force_refresh = { id == 0 },
    in_impl = true,
    companions = true,
    sync_lock = "mutex",
    redis = true,
    cache_prefix_block = "users",
    map_error = |error| error,
    key_segments = ["user", id],
    tag_segments = [["users"]],
)]
fn user(id: u64) -> u64 {
    id
}

#[cached(tags = ["team:{result.0}"])]
fn team(id: u64) -> (u64,) {
    (id,)
}

#[cached(tags = |post| ["likes:{viewr}:{post}"])]
fn post(viewer: u64) -> u64 {
    viewer
}

fn main() {}
