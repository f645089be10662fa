//! The rows of the benchmark, one file per measurement.
//!
//! Each row runs in its own process, so that the heap of one row does not affect the next.

mod actuator;
mod batch;
pub(crate) mod blocking;
mod burst;
mod callers;
mod cluster;
mod database;
mod disk;
pub(crate) mod field;
mod get_put;
mod hit;
mod hit_ratio;
pub(crate) mod instructions;
mod large_value;
mod memory;
mod miss;
mod overtaken;
mod redis_costs;
pub(crate) mod replicas;
mod service;
pub(crate) mod shapes;
mod states;
mod tags;
mod tier;
pub(crate) mod writes;

use crate::rounds::Effort;
use crate::table::Section;

/// A row: its name for `--only`, a description, and the function that measures it.
pub(crate) struct Row {
    pub(crate) name: &'static str,
    pub(crate) about: &'static str,
    pub(crate) measure: fn(Effort) -> Section,
}

pub(crate) const ROWS: [Row; 29] = [
    Row { name: "shapes", about: "a call, by its arguments", measure: shapes::measure },
    Row { name: "blocking", about: "pure blocking functions", measure: blocking::measure },
    Row { name: "context", about: "a recursion over a large input", measure: blocking::context::measure },
    Row { name: "service", about: "a call with Zipf keys, a TTL and a tag", measure: service::measure },
    Row {
        name: "variants",
        about: "the same with other arguments, values and caches",
        measure: service::measure_variants,
    },
    Row { name: "get-put", about: "Caffeine's benchmark, and one hot key", measure: get_put::measure },
    Row { name: "hit", about: "a hit by a string key", measure: hit::measure },
    Row { name: "field", about: "a method with its cache in a field", measure: field::measure },
    Row { name: "large-value", about: "a hit that clones 100 structs", measure: large_value::measure },
    Row { name: "miss", about: "a miss with a trivial loader", measure: miss::measure },
    Row { name: "callers", about: "1,000 concurrent callers of one missing key", measure: callers::measure },
    Row { name: "batch", about: "concurrent misses that share a query", measure: batch::measure },
    Row { name: "overtaken", about: "an invalidation during a load", measure: overtaken::measure },
    Row { name: "cluster", about: "a cluster of three nodes", measure: cluster::measure },
    Row { name: "writes", about: "annotated writes in three processes", measure: writes::measure },
    Row { name: "burst", about: "100,000 writes on three nodes", measure: burst::measure },
    Row { name: "tier", about: "a second tier on Redis", measure: tier::measure },
    Row { name: "redis-costs", about: "entities, lists and writes on Redis", measure: redis_costs::measure },
    Row { name: "replicas", about: "two replicas of a blog on Redis", measure: replicas::measure },
    Row { name: "disk", about: "a second tier on the disk", measure: disk::measure },
    Row { name: "database", about: "a hit of a prepared database result", measure: database::measure },
    Row { name: "actuator", about: "a hit while the actuator is in use", measure: actuator::measure },
    Row { name: "tags", about: "invalidating a tag with many entries", measure: tags::measure },
    Row { name: "memory", about: "memory per entry", measure: memory::measure },
    Row { name: "states", about: "a recursion beyond the capacity", measure: states::measure },
    Row { name: "hit-ratio", about: "hit ratio on real traces", measure: hit_ratio::measure },
    Row { name: "small-sizes", about: "hit ratio of small caches", measure: hit_ratio::measure_small },
    Row { name: "small-zipf", about: "the same with Zipf keys", measure: hit_ratio::measure_zipf },
    Row {
        name: "instructions",
        about: "instructions of nested calls and the audit",
        measure: instructions::measure,
    },
];
