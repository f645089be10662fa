//! Replicas on a bus are replaced one by one. Their stream is full, as it is after some hours.

use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::Instant;

use hydracache::{HydraCache, Runtime, cached, invalidates};
use hydracache_cluster::RedisBus;

use crate::meter::{Figures, Meter};
use crate::replicas::{HUNG, LEASE, until_connected};
use crate::server::Server;

const REPLICAS: usize = 4;
const PRODUCTS: u64 = 32;
const MESSAGES_IN_STREAM: usize = 100;

/// No product ever changes, so each process needs to load each one once.
#[derive(Default)]
struct Database {
    orders: AtomicU64,
    meter: Meter,
}

#[cached(skip(database), tags = ["product:{id}"])]
async fn price(database: &Database, id: u64) -> u64 {
    database.meter.load();
    id
}

/// Its loads are not counted.
#[cached(skip(database), tags = ["orders"])]
async fn orders(database: &Database) -> u64 {
    database.orders.load(SeqCst)
}

#[invalidates(tags = ["orders"])]
async fn place_order(database: &Database) -> u64 {
    database.orders.fetch_add(1, SeqCst) + 1
}

struct Service {
    replicas: Vec<Runtime>,
    database: Database,
    server: Server,
}

impl Service {
    async fn add_replica(&mut self) {
        let bus = RedisBus::connect(self.server.url()).unwrap().capacity(MESSAGES_IN_STREAM).max_lag(LEASE);
        let cache = HydraCache::local().invalidation_bus(bus).build();
        until_connected(&cache).await;
        self.replicas.push(Runtime::builder().cache(cache).build().unwrap());
    }

    /// Also waits until all replicas know of the order.
    async fn order_at(&self, writer: &Runtime) {
        for replica in &self.replicas {
            replica.scope(orders(&self.database)).await;
        }
        let count = writer.scope(place_order(&self.database)).await;
        let began = Instant::now();
        for replica in &self.replicas {
            while replica.scope(orders(&self.database)).await != count {
                assert!(began.elapsed() < HUNG, "the invalidation does not arrive");
                std::thread::yield_now();
            }
        }
    }

    /// Each replica takes an order. After each order, all read all prices.
    async fn serve(&self) {
        for writer in &self.replicas {
            self.order_at(writer).await;
            for replica in &self.replicas {
                for id in 0..PRODUCTS {
                    self.database.meter.compare(replica.scope(price(&self.database, id)).await, id);
                }
            }
        }
    }
}

#[tokio::main(flavor = "current_thread")]
pub(crate) async fn on_a_full_stream() -> Figures {
    let mut service =
        Service { replicas: Vec::new(), database: Database::default(), server: Server::start() };
    for _ in 0..REPLICAS {
        service.add_replica().await;
    }
    for writer in service.replicas.iter().cycle().take(2 * MESSAGES_IN_STREAM) {
        service.order_at(writer).await;
    }
    service.serve().await;
    for _ in 0..REPLICAS {
        service.replicas.remove(0);
        service.add_replica().await;
        service.serve().await;
    }
    vec![service.database.meter.wrong_answers(), service.database.meter.loads()]
}
