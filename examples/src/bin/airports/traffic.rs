//! Traffic for `--traffic`: calls like those of a real service, so that the page of the actuator has
//! something to show.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, MissedTickBehavior, interval_at};

use crate::calls::Calls;
use crate::repository::Airports;

/// What visitors type into the search field.
const PREFIXES: [&str; 12] =
    ["lon", "par", "ber", "new", "san", "tok", "syd", "rio", "cai", "mad", "rom", "osl"];

/// The countries with the most airports.
const COUNTRIES: [&str; 24] = [
    "US", "CA", "BR", "AU", "MX", "RU", "FR", "GB", "DE", "AR", "CO", "ZA", "PG", "ID", "IT", "CN", "VE",
    "ES", "KE", "PH", "CL", "BO", "IN", "PL",
];

/// Calls each method at its own rate until the process exits. `calls` are the requests of the trace.
pub(crate) async fn run(airports: Airports, calls: Calls) {
    let calls = Arc::new(calls);
    let call = |at: usize| calls.get(at % calls.len()).expect("the index is within the trace");
    let (find, search) = (airports.clone(), airports.clone());
    let (list, rank, rename) = (airports.clone(), airports.clone(), airports.clone());
    tokio::join!(
        each(Duration::from_millis(25), async |at| find.airport(&call(at).icao).await.map(drop)),
        each(Duration::from_millis(40), async |at| {
            let call = call(at);
            airports.nearby(&call.icao, call.radius_km).await.map(drop)
        }),
        each(Duration::from_millis(60), async |at| search
            .search(PREFIXES[at % PREFIXES.len()])
            .await
            .map(drop)),
        each(Duration::from_millis(150), async |at| list.of_country(COUNTRIES[at % 7]).await.map(drop)),
        each(Duration::from_millis(60), async |at| rank
            .rank(COUNTRIES[at % COUNTRIES.len()])
            .await
            .map(drop)),
        // Writes the name that the airport has, so that the data stays as it is. A cached name could be
        // stale.
        each(Duration::from_secs(3), async |at| {
            match Airports::airport_cache().uncached(&rename, &call(at).icao).await? {
                Some(airport) => rename.rename(&airport, &airport.name).await.map(drop),
                None => Ok(()),
            }
        }),
    );
}

/// Makes a call in each interval, with the number of the call.
pub(crate) async fn each(every: Duration, call: impl AsyncFn(usize) -> Result<(), sqlx::Error>) {
    let mut due = interval_at(Instant::now(), every);
    due.set_missed_tick_behavior(MissedTickBehavior::Delay);
    for at in 0..usize::MAX {
        due.tick().await;
        if let Err(error) = call(at).await {
            eprintln!("airports: a call of the traffic failed: {error}");
        }
    }
}
