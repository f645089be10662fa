const PICTURES: usize = 64;

#[hydracache::cached(max_capacity = 2 * PICTURES)]
pub async fn constant<T: hydracache::KeySegment + Send + Sync>(_id: T) -> u64 {
    1
}

#[hydracache::cached(max_capacity = if cfg!(test) { 64_usize } else { 100 })]
pub fn chosen(id: u64) -> u64 {
    id
}

#[hydracache::cached(max_bytes = 4 * 1024 * 1024 * 1024)]
pub fn beyond_32_bits(id: u64) -> u64 {
    id
}

#[hydracache::cached(memory_only, max_bytes = "256MiB", weight = |value| value.len() as u32)]
pub fn weighed(id: u64) -> String {
    id.to_string()
}
