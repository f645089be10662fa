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

#[cached(tags = ["team:{value.0}"])]
fn team(id: u64) -> (u64,) {
    (id,)
}

#[cached(tags = |post| ["likes:{viewr}:{post}"])]
fn post(viewer: u64) -> u64 {
    viewer
}

// `cached` 0.x
#[cached(
    time = 60,
    time_refresh = true,
    unbound,
    sync_writes = true,
    type = "SizedCache<u64, u64>",
    create = "{ SizedCache::with_size(100) }",
    sync_to_disk_on_cache_change = true,
    connection_config = "sled::Config::new()",
)]
fn price(id: u64) -> u64 {
    id
}

// `memoize`
#[cached(
    Capacity: 100,
    TimeToLive: Duration::from_secs(60),
    Ignore: trace,
    SharedCache,
    CustomHasher: FxHashMap,
    HasherInit: FxHashMap::default(),
)]
fn stock(id: u64, trace: u64) -> u64 {
    id + trace
}

#[hydracache::cached_impl(time_to_live = "60s")]
impl Shop {}

struct Shop;

fn main() {}
