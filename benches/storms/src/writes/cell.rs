//! The cells of the table of writes.

use std::fmt;
use std::time::Duration;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Weather {
    /// One write runs for another second after its commit.
    SlowWrite,
    /// The client of one write disconnects, and the database still commits it.
    CancelledWrite,
    /// 20 further writes run each second.
    Stream,
    /// The writes of `Stream` meet pages that are made of five cached queries.
    NestedPage,
}

impl Weather {
    pub(crate) fn lasts(self) -> Duration {
        match self {
            Self::SlowWrite => Duration::from_secs(1),
            Self::CancelledWrite => Duration::ZERO,
            Self::Stream | Self::NestedPage => Duration::from_secs(10),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Pool {
    /// It can serve half of the reads.
    Tight,
    /// It can serve twice the reads.
    Roomy,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Caching {
    HydraCache,
    Moka,
    NoCache,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Cell {
    pub(crate) weather: Weather,
    pub(crate) pool: Pool,
    pub(crate) caching: Caching,
}

impl Cell {
    pub(crate) fn all() -> impl Iterator<Item = Self> {
        let weathers = [Weather::SlowWrite, Weather::CancelledWrite, Weather::Stream, Weather::NestedPage];
        let with_pools = |weather| [Pool::Tight, Pool::Roomy].map(|pool| Self::new(weather, pool));
        weathers.into_iter().flat_map(with_pools)
    }

    pub(crate) const fn new(weather: Weather, pool: Pool) -> Self {
        Self { weather, pool, caching: Caching::HydraCache }
    }

    pub(crate) fn with(self, caching: Caching) -> Self {
        Self { caching, ..self }
    }

    pub(crate) fn reads_pages(self) -> bool {
        self.weather == Weather::NestedPage
    }

    pub(crate) fn between_reads(self) -> Duration {
        Duration::from_millis(if self.reads_pages() { 20 } else { 5 })
    }

    /// The time of a read without a cache, if it gets its connections at once.
    pub(crate) fn uncached_time(self) -> Duration {
        Duration::from_millis(if self.reads_pages() { 500 } else { 20 })
    }

    pub(crate) fn connections(self) -> usize {
        let for_all_reads = self.uncached_time().as_millis() / self.between_reads().as_millis();
        let connections = if self.pool == Pool::Tight { for_all_reads / 2 } else { for_all_reads * 2 };
        connections.try_into().expect("it is small")
    }
}

impl fmt::Display for Cell {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "writes {:?} {:?}", self.weather, self.pool)
    }
}
