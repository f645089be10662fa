//! Maps the page requests of the trace to calls of `Airports::nearby`.

use std::fmt::{self, Display, Formatter};
use std::sync::Arc;

use traces::Trace;

/// Search radii in kilometres.
///
/// Page `p` becomes a search around airport `p / 7` with radius `RADII_KM[p % 7]`. Seven radii for 28,298
/// airports give 198,086 distinct calls, enough for the 186,880 pages of the trace. Pages are numbered by
/// their first request, so this order gives each part of the trace the same mix of cheap and dear queries.
pub(crate) const RADII_KM: [u32; 7] = [10, 25, 50, 75, 100, 150, 200];

/// The arguments of one call of `nearby`.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Call {
    pub(crate) icao: Arc<str>,
    pub(crate) radius_km: u32,
}

/// All calls of a trace, in order. Each worker has a clone; a clone copies only two pointers.
#[derive(Clone, Debug)]
pub(crate) struct Calls {
    pages: Arc<[u32]>,
    airports: Arc<[Arc<str>]>,
}

impl Calls {
    /// Fails if the trace has more pages than there are distinct calls.
    pub(crate) fn new(trace: Trace, codes: Vec<String>) -> Result<Self, TooManyPages> {
        let distinct = codes.len() * RADII_KM.len();
        if trace.pages as usize > distinct {
            return Err(TooManyPages { pages: trace.pages, airports: codes.len() });
        }
        let airports = codes.into_iter().map(Arc::from).collect();
        Ok(Self { pages: trace.requests.into(), airports })
    }

    /// Returns at most `size` calls, spread evenly over the first `requests`.
    pub(crate) fn sample(&self, requests: usize, size: usize) -> Self {
        let step = requests.div_ceil(size.max(1)).max(1);
        let pages = self.pages.iter().take(requests).step_by(step).copied().collect();
        Self { pages, airports: Arc::clone(&self.airports) }
    }

    /// The number of distinct calls among the first `requests`.
    pub(crate) fn distinct(&self, requests: usize) -> usize {
        self.pages.iter().take(requests).max().map_or(0, |&page| page as usize + 1)
    }

    pub(crate) fn len(&self) -> usize {
        self.pages.len()
    }

    /// The call at this index, or `None` past the end.
    pub(crate) fn get(&self, index: usize) -> Option<Call> {
        let page = *self.pages.get(index)? as usize;
        let airport = &self.airports[page / RADII_KM.len()];
        Some(Call { icao: Arc::clone(airport), radius_km: RADII_KM[page % RADII_KM.len()] })
    }
}

/// The error for a trace with too many pages for the airports in the database.
#[derive(Debug, PartialEq)]
pub(crate) struct TooManyPages {
    pages: u32,
    airports: usize,
}

impl Display for TooManyPages {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        let Self { pages, airports } = self;
        let radii = RADII_KM.len();
        write!(
            formatter,
            "the trace has {pages} pages, more than the distinct calls of {airports} airports and {radii} radii"
        )
    }
}

impl std::error::Error for TooManyPages {}

#[cfg(test)]
mod tests {
    use super::*;

    fn calls(requests: &[u32], codes: &[&str]) -> Result<Calls, TooManyPages> {
        let pages = requests.iter().max().map_or(0, |page| page + 1);
        let codes = codes.iter().map(|&code| code.to_owned()).collect();
        Calls::new(Trace { requests: requests.to_vec(), pages }, codes)
    }

    #[test]
    fn pages_cycle_through_radii_and_then_airports() {
        let calls = calls(&[0, 1, 7, 13], &["AAAA", "BBBB"]).unwrap();
        let replayed: Vec<_> = (0..).map_while(|index| calls.get(index)).collect();
        let call = |icao, radius_km| Call { icao: Arc::from(icao), radius_km };
        assert_eq!(replayed, [call("AAAA", 10), call("AAAA", 25), call("BBBB", 10), call("BBBB", 200)]);
    }

    #[test]
    fn a_sample_is_spread_over_the_replayed_requests() {
        let calls = calls(&[0, 1, 2, 3, 4, 5, 6], &["AAAA"]).unwrap();
        let sampled = |requests, size| calls.sample(requests, size).pages.to_vec();
        assert_eq!((sampled(7, 3), sampled(4, 2)), (vec![0, 3, 6], vec![0, 2]));
        assert_eq!((sampled(2, 9), sampled(0, 9)), (vec![0, 1], vec![]));
    }

    #[test]
    fn a_trace_with_too_many_pages_is_rejected() {
        assert_eq!(calls(&[14], &["AAAA", "BBBB"]).unwrap_err(), TooManyPages { pages: 15, airports: 2 });
        assert!(calls(&[0], &[]).is_err());
    }
}
