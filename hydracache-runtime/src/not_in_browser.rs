//! Stand-ins for the functions that need threads. In a browser they take the place of the real ones, so that
//! the compiler's error gives the reason.

#![allow(missing_docs, unreachable_pub, clippy::pedantic, reason = "nobody can call them")]

use tokio::task::JoinHandle;

use crate::event::{CacheEvent, CacheEventRecvError, CacheEvents};

#[derive(Debug)]
pub struct Browser;

/// A bound that no type meets. Without the lifetime, the compiler would refuse the functions instead of their
/// calls.
#[diagnostic::on_unimplemented(
    message = "this part of HydraCache is not available in a browser",
    label = "it needs threads",
    note = "put the call under `#[cfg(not(target_family = \"wasm\"))]`"
)]
pub trait HasThreads<'a> {}

macro_rules! refused {
    ($(fn $name:ident $(<$type:ident>)? ($($arguments:tt)*) -> $output:ty;)*) => {$(
        pub fn $name $(<$type>)? ($($arguments)*) -> $output
        where
            for<'a> Browser: HasThreads<'a>,
        {
            unreachable!("no call compiles")
        }
    )*};
}

refused! {
    fn spawn<R>(_: impl Future<Output = R>) -> JoinHandle<R>;
    fn spawn_blocking<R>(_: impl FnOnce() -> R) -> JoinHandle<R>;
}

impl CacheEvents {
    refused! {
        fn recv_blocking(&mut self) -> Result<CacheEvent, CacheEventRecvError>;
    }
}

#[cfg(feature = "sharing")]
mod shared {
    use std::sync::Arc;

    use super::{Browser, HasThreads};
    use crate::cache::HydraCache;
    use crate::cache::builder::LocalBuilder;
    use crate::cache::shared::cluster_builder::ClusterBuilder;
    use crate::sharing::bus::CacheInvalidationBus;
    use crate::sharing::tier_storage::Tier;

    impl LocalBuilder {
        refused! {
            fn tier(self, _: impl Tier) -> Self;
            fn invalidation_bus(self, _: impl CacheInvalidationBus) -> Self;
            fn shared_invalidation_bus(self, _: Arc<dyn CacheInvalidationBus>) -> Self;
        }
    }

    impl HydraCache {
        refused! {
            fn member() -> ClusterBuilder;
            fn client() -> ClusterBuilder;
        }
    }
}
