use hydracache_memoize::memoize;

#[memoize(ttl = "5m", tags = ["users", "user:{_id}"])]
fn expiring(_id: u8) {}

#[memoize(ttl_secs = 60, TimeToLive: Duration::from_secs(2))]
fn expiring_in_other_crates(_id: u8) {}

#[memoize(max_size = 100, unbound, create = "{ LruCache::new(9) }")]
fn sized(_id: u8) {}

#[memoize(sync_writes = "by_key", sync_lock = "mutex")]
fn locked(_id: u8) {}

#[memoize(key = "String", convert = r#"{ _id.to_string() }"#)]
fn converted(_id: u8) {}

#[memoize(result = true, option = true, cache_err = true)]
fn fallible(_id: u8) {}

#[memoize(name = "USERS", in_impl = true, companions = false)]
fn named(_id: u8) {}

#[memoize(disk = true, with_cached_flag = true)]
fn stored(_id: u8) {}

#[memoize(Capacity: 9, Ignore: _id, SharedCache, CustomHasher: FxHashMap)]
fn from_memoize(_id: u8) {}

fn main() {}
