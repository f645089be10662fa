use hydracache::bus::InMemoryInvalidationBus;
use hydracache::cluster::InMemoryCluster;
use hydracache::store::Eviction;

fn main() {
    hydracache::HydraCache::local().eviction(Eviction::TinyLfu).build();
}
