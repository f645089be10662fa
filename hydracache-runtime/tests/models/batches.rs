//! Models of `batch`: callers share a query, while one of them is cancelled or a row is written.

use std::collections::HashMap;
use std::convert::Infallible;
use std::sync::Arc;

use hydracache_runtime::codegen::probes::*;
use hydracache_runtime::codegen::{
    self, Awaited, Bulk, CallSite, Description, Entries, ErrorCloner, ErrorProbe, Facts, KeyBuf, Plain,
    Submitted, ValueFormat, inventory,
};
use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{CacheOptions, HydraCache, Runtime};
use shuttle::future::{block_on, yield_now};
use shuttle::sync::atomic::{AtomicU64, Ordering::SeqCst};
use shuttle::thread;

use crate::world::{abandon, join};

static SITE: CallSite = CallSite::new(Facts {
    name: "batches.rows",
    key: "{ids}",
    ..Facts::of(env!("CARGO_PKG_NAME"), module_path!())
});

inventory::submit!(Submitted(&SITE));

/// All rows have the same version.
struct Table {
    runtime: Runtime,
    version: AtomicU64,
    /// The latest version whose invalidation has returned.
    acknowledged: AtomicU64,
}

fn never_fails() -> ErrorCloner<Infallible> {
    (&&&&ErrorProbe::<Infallible>::new()).error_cloner()
}

fn entries() -> Entries<'static, Description<Plain<u64>>> {
    codegen::entries(Description::new(&SITE, ValueFormat::encodable(), never_fails()))
}

fn write_key(id: u64, text: &mut KeyBuf) {
    text.push_raw(SITE.prefix());
    text.push_segment(&id);
}

impl Table {
    /// Checks that the row is there, and not older than an invalidation that has returned.
    async fn read(&self, id: u64) {
        let least = self.acknowledged.load(SeqCst);
        let entry = |id: &u64, look| entries().in_bulk::<_, Awaited>(look, write_key, *id, CacheOptions::new);
        let (renew, error_cloner) = (codegen::no_renewal, never_fails());
        let bulk = Bulk { keys: vec![id], entry, renew, caches_absence: false, error_cloner, site: &SITE };
        let query = |ids: Vec<u64>| async move {
            let version = self.version.load(SeqCst);
            yield_now().await;
            ids.into_iter().map(|id| (id, version)).collect()
        };
        let call = codegen::load_in_batch::<Plain<HashMap<u64, u64>>, _, _, _, _>(
            codegen::Batching { max_keys: 10, window: std::time::Duration::ZERO },
            bulk,
            codegen::map(),
            query,
            codegen::stays,
        );
        let found = self.runtime.scope(call).await.get(&id).copied();
        assert!(found >= Some(least), "row {id} is {found:?} after the invalidation of version {least}");
    }

    fn write(&self) {
        let version = self.version.fetch_add(1, SeqCst) + 1;
        self.runtime.sync_scope(|| codegen::clear(&SITE, None).fire());
        self.acknowledged.store(version, SeqCst);
    }
}

fn play(roles: &[fn(&Table)]) {
    let runtime =
        Runtime::builder().cache(HydraCache::local().clock(ManualClock::new()).build()).build().unwrap();
    let table = Arc::new(Table { runtime, version: AtomicU64::new(0), acknowledged: AtomicU64::new(0) });
    join(roles.iter().copied().map(|role| {
        let table = Arc::clone(&table);
        thread::spawn(move || role(&table))
    }));
    block_on(table.read(1));
    block_on(table.read(2));
}

/// The caller that gives up may be the runner or a member, of an open or a running batch.
fn two_callers_and_a_cancellation<const POLLS: u32>() {
    play(&[
        |table| _ = abandon(table.read(3), POLLS),
        |table| block_on(table.read(1)),
        |table| block_on(table.read(2)),
    ]);
}

/// The query has both keys, so a late caller would find its old row there.
fn a_caller_after_a_write() {
    play(&[
        |table| block_on(table.read(1)),
        |table| block_on(table.read(2)),
        |table| {
            table.write();
            block_on(table.read(2));
        },
    ]);
}

hold! {
    a_caller_that_leaves_at_once_leaves_nobody_waiting: two_callers_and_a_cancellation::<1>;
    a_caller_that_leaves_later_leaves_nobody_waiting: two_callers_and_a_cancellation::<3>;
    a_caller_after_a_write_gets_the_new_row: a_caller_after_a_write;
}

notice! {
    a_key_that_joins_a_started_batch_is_noticed: KeyJoinsStartedBatch, a_caller_after_a_write;
}
