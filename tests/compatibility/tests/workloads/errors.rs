//! Pages that contain the cached "not found" of a lookup without tags, while unrelated writes go on.

use hydracache::{HydraCacheEntity, Runtime, cached, invalidates};
use serde::{Deserialize, Serialize};

use crate::entities::slow_query;
use crate::meter::{Figures, Meter};
use crate::replicas::{Place, Replicas};

const CODES: [&str; 4] = ["spring", "summer", "autumn", "winter"];

#[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "coupon", collection = "coupons")]
struct Coupon(#[hydracache(id)] u64);

struct Database {
    meter: Meter,
    /// The process that makes the unrelated writes.
    writer: Runtime,
    has_coupons: bool,
}

#[cached(skip(database), errors = "10m")]
async fn coupon(database: &Database, code: &str) -> Result<Coupon, &'static str> {
    drop(slow_query(&database.meter, &database.writer).await);
    if database.has_coupons { Ok(Coupon(code.len() as u64)) } else { Err("not found") }
}

#[cached(skip(database), ttl = "10m")]
async fn price(database: &Database, code: &str) -> u64 {
    database.meter.load();
    if coupon(database, code).await.is_ok() { 90 } else { 100 }
}

#[cached(tags = ["purchase:{id}"], ttl = "10m")]
async fn purchase(id: u64) -> u64 {
    id
}

#[invalidates(tags = ["purchase:{id}"])]
async fn buy(id: u64) {}

#[invalidates(tags = ["coupons"])]
async fn import_coupons() {}

/// One replica saves purchases, and the other one shows each of them with four prices. In the end, the
/// coupons are imported.
#[tokio::main(flavor = "current_thread")]
pub(crate) async fn during_other_writes() -> Figures {
    let replicas = Replicas::start(Place::Redis).await;
    let writer = replicas.runtimes[1].clone();
    let mut database = Database { meter: Meter::default(), writer, has_coupons: false };
    for id in 0..40 {
        // `write` would call `catch_up`, which ends these errors in each release. The miss of the purchase
        // asks Redis, which reports the write before it answers.
        replicas.read(1, buy(id)).await;
        database.meter.compare(replicas.read(0, purchase(id)).await, id);
        read_prices(&replicas, &database, 100).await;
    }
    database.has_coupons = true;
    replicas.write(1, import_coupons()).await;
    read_prices(&replicas, &database, 90).await;
    // No problems are counted, because `kept_from_tier` rightly reports the lookup.
    replicas.costs(&database.meter)
}

async fn read_prices(replicas: &Replicas, database: &Database, right: u64) {
    for code in CODES {
        database.meter.compare(replicas.read(0, price(database, code)).await, right);
    }
}
