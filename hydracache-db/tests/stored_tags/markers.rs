//! A second tier that notes the markers that a cache asks for.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use hydracache::CacheResult;
use hydracache::tier::{NearCopies, Tier, TierRead};
use hydracache_runtime::testing::InMemoryTier;

#[derive(Debug, Clone, Default)]
pub(crate) struct Markers {
    tier: Arc<InMemoryTier>,
    tags: Arc<Mutex<BTreeSet<String>>>,
    /// Records are stored without this marker.
    left_out: Option<&'static str>,
    /// The tier forgets each change of this marker, as Redis does when it evicts one.
    evicted: Option<&'static str>,
}

impl Markers {
    pub(crate) fn leaving_out(left_out: Option<&'static str>, server: &InMemoryTier) -> Self {
        Self { tier: Arc::new(server.clone()), left_out, ..Self::default() }
    }

    pub(crate) fn evicting(self, evicted: Option<&'static str>) -> Self {
        Self { evicted, ..self }
    }

    /// `History::write` of the runtime has the format. `None` if there is nothing to leave out.
    fn shorten(&self, record: &[u8]) -> Option<Bytes> {
        let name = self.left_out?.as_bytes();
        let at = record.windows(name.len()).position(|bytes| bytes == name)?;
        let mut rest = [&record[..at - 2], &record[at + name.len() + 16..]].concat();
        let count_at = 43 + 16 * usize::from(record[41]);
        rest[count_at] -= 1;
        Some(rest.into())
    }

    /// The tags whose markers were read since the last call, in alphabetical order.
    pub(crate) fn take_tags(&self) -> String {
        let tags = std::mem::take(&mut *self.tags.lock().unwrap());
        Vec::from_iter(tags).join(" ")
    }

    fn note(&self, markers: &[String]) {
        let tags = markers.iter().filter_map(|name| name.strip_prefix("default:t:"));
        self.tags.lock().unwrap().extend(tags.map(str::to_owned));
    }
}

#[async_trait]
impl Tier for Markers {
    fn start(&self, near: NearCopies) -> CacheResult<()> {
        self.tier.start(near)
    }

    /// A value is then stored before its call returns.
    fn is_local(&self) -> bool {
        true
    }

    /// Unless it evicts, it is like the disk.
    fn max_ttl(&self) -> Option<Duration> {
        self.evicted.and(self.tier.max_ttl())
    }

    async fn read(&self, value: Option<&str>, markers: &[String]) -> CacheResult<TierRead> {
        self.note(markers);
        self.tier.read(value, markers).await
    }

    async fn create(&self, markers: &[String], ttl: Duration) -> CacheResult<TierRead> {
        self.note(markers);
        self.tier.create(markers, ttl).await
    }

    async fn change(&self, markers: &[String], ttl: Duration) -> CacheResult<()> {
        let kept: Vec<_> =
            markers.iter().filter(|name| Some(name.as_str()) != self.evicted).cloned().collect();
        self.tier.change(&kept, ttl).await
    }

    async fn replace(
        &self,
        name: &str,
        expected: &[u8],
        new: Option<(Bytes, Duration)>,
    ) -> CacheResult<bool> {
        let new = new.map(|(record, ttl)| (self.shorten(&record).unwrap_or(record), ttl));
        self.tier.replace(name, expected, new).await
    }
}
