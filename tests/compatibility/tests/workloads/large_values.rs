//! Entities with many inner rows. Small values do not show what the tags of those rows cost.

use std::alloc::System;
use std::sync::Arc;

use hydracache::{HydraCacheEntity, cached, invalidates};

use crate::meter::{Figures, Meter};
use crate::replicas::{Place, Replicas};

#[global_allocator]
pub(crate) static HEAP: cap::Cap<System> = cap::Cap::new(System, usize::MAX);

const RATES: usize = 500;
const ENTRIES: usize = 1_000;

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "rate", collection = "rates")]
struct Rate {
    #[hydracache(id)]
    id: usize,
    cents: usize,
}

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "tariff")]
struct Tariff {
    #[hydracache(id)]
    id: usize,
    rates: Vec<Rate>,
}

impl Tariff {
    fn with_price(cents: usize) -> Arc<Self> {
        Arc::new(Self { id: 1, rates: (0..RATES).map(|id| Rate { id, cents }).collect() })
    }
}

#[cached(skip(meter, stored), tags = ["tariff:{id}"])]
async fn tariff(meter: &Meter, stored: &Arc<Tariff>, id: usize) -> Arc<Tariff> {
    meter.load();
    assert_eq!(stored.id, id);
    Arc::clone(stored)
}

#[cached(skip(meter, stored))]
async fn fare(meter: &Meter, stored: &Arc<Tariff>, route: usize) -> usize {
    meter.load();
    tariff(meter, stored, 1).await.rates[route % RATES].cents
}

#[invalidates(tags = ["tariff:{id}"])]
async fn change_tariff(id: usize) {}

/// Each fare is a small value that is computed from the one large tariff. Then the tariff changes.
#[tokio::main(flavor = "current_thread")]
pub(crate) async fn many_callers() -> Figures {
    let replicas = Replicas::start(Place::Memory).await;
    let meter = Meter::default();
    let stored = Tariff::with_price(100);
    let bytes = bytes_an_entry(async |route| {
        meter.compare(replicas.read(0, fare(&meter, &stored, route)).await, 100);
    })
    .await;

    let stored = Tariff::with_price(120);
    replicas.write(0, change_tariff(1)).await;
    for route in 0..100 {
        meter.compare(replicas.read(0, fare(&meter, &stored, route)).await, 120);
    }
    [replicas.figures(&meter), bytes].concat()
}

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "contract", collection = "contracts")]
struct Contract {
    #[hydracache(id)]
    id: usize,
    tariff: Arc<Tariff>,
}

#[cached(skip(meter, tariff), tags = ["contract:{id}"])]
async fn contract(meter: &Meter, tariff: &Arc<Tariff>, id: usize) -> Contract {
    meter.load();
    Contract { id, tariff: Arc::clone(tariff) }
}

/// All contracts point to the same tariff.
#[tokio::main(flavor = "current_thread")]
pub(crate) async fn shared_arc() -> Figures {
    let replicas = Replicas::start(Place::Memory).await;
    let meter = Meter::default();
    let shared = Tariff::with_price(100);
    let bytes = bytes_an_entry(async |id| {
        let contract = replicas.read(0, contract(&meter, &shared, id)).await;
        meter.compare((contract.id, contract.tariff.id), (id, 1));
    })
    .await;
    [replicas.figures(&meter), bytes].concat()
}

/// Reads each key twice, and divides the growth of the heap by the number of keys.
async fn bytes_an_entry(read: impl AsyncFn(usize)) -> Figures {
    // The first call also allocates what all entries share.
    read(ENTRIES).await;
    let before = HEAP.allocated();
    for key in (0..ENTRIES).chain(0..ENTRIES) {
        read(key).await;
    }
    vec![("bytes an entry", ((HEAP.allocated() - before) / ENTRIES) as u64)]
}
