//! The live page in a browser, for states that no example has. `examples/tests/page` has the other tests.

mod changing_caches;
#[cfg(feature = "cluster")]
mod cluster;
mod computed_times;
mod explain;
mod gate;
mod memoized;
mod nginx;
mod outages;
mod replicas;
mod token;
