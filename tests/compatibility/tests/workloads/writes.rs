//! Writes with several attributes.

use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

use hydracache::{HydraCache, HydraCacheEntity, Runtime, cache_put, cached, invalidates};
use hydracache_cluster::RedisBus;
use serde::{Deserialize, Serialize};

use crate::meter::{Figures, Meter};
use crate::replicas::{Place, Replicas, until_connected};
use crate::server::Server;

#[derive(Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "account", collection = "accounts")]
struct Account {
    #[hydracache(id)]
    id: u64,
    balance: u64,
}

/// It has one account.
#[derive(Default)]
struct Bank {
    balance: AtomicU64,
    meter: Meter,
}

impl Bank {
    fn query(&self) -> u64 {
        self.meter.load();
        self.balance.load(SeqCst)
    }
}

#[cached(skip(bank))]
async fn account(bank: &Bank, id: u64) -> Account {
    Account { id, balance: bank.query() }
}

#[cached(skip(bank), tags = ["account:{id}"])]
async fn statement(bank: &Bank, id: u64) -> u64 {
    bank.query()
}

#[invalidates(tags = ["account:{id}"])]
#[cache_put(account(id) = result.clone())]
async fn set_balance(bank: &Bank, id: u64, balance: u64) -> Account {
    bank.balance.store(balance, SeqCst);
    Account { id, balance }
}

/// After each of 50 writes, only the statement needs a load.
#[tokio::main(flavor = "current_thread")]
pub(crate) async fn store_and_invalidate(place: Place) -> Figures {
    let (replicas, bank) = (Replicas::start(place).await, Bank::default());
    for balance in 0..50 {
        replicas.write(0, set_balance(&bank, 1, balance)).await;
        for request in 0..2 {
            bank.meter.compare(replicas.read(request, account(&bank, 1)).await.balance, balance);
            bank.meter.compare(replicas.read(request, statement(&bank, 1)).await, balance);
        }
    }
    replicas.figures(&bank.meter)
}

#[cached(skip(bank), independent)]
async fn total(bank: &Bank) -> u64 {
    statement(bank, 1).await
}

#[invalidates(total())]
#[invalidates(statement(1))]
async fn deposit(bank: &Bank) {
    bank.balance.fetch_add(1, SeqCst);
}

/// Another request reads the total while the write waits for the bus.
#[tokio::main(flavor = "current_thread")]
pub(crate) async fn two_attributes() -> Figures {
    let (server, bank) = (Server::start(), Bank::default());
    let cache = HydraCache::local().invalidation_bus(RedisBus::connect(server.url()).unwrap()).build();
    until_connected(&cache).await;
    let requests = async {
        for balance in 1..=50 {
            statement(&bank, 1).await;
            tokio::join!(biased; deposit(&bank), total(&bank));
            bank.meter.compare(total(&bank).await, balance);
        }
    };
    Runtime::builder().cache(cache).build().unwrap().scope(requests).await;
    vec![bank.meter.wrong_answers()]
}
